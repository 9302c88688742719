using Orchestrator.NodeAgent.Containers;

namespace Orchestrator.NodeAgent.Orun;

/// <summary>
/// Which OCI runtime runs a pod. It is chosen once, so a RuntimeClass may be deleted while its pods run.
/// </summary>
/// <param name="handlers">The directory with a program for each handler.</param>
sealed class PodRuntimes(string handlers, PodPlaces places)
{
    /// <summary>The handler that every node has.</summary>
    const string BuiltIn = "orun";

    /// <exception cref="IOException">The handler is missing. The default runtime never stands in.</exception>
    public void Choose(string uid, string? handler)
    {
        if (handler is null or BuiltIn)
            return;
        var program = Path.GetFullPath(Path.Combine(handlers, handler));
        if (!PodPlaces.IsSafe(handler) || !File.Exists(program))
            throw new IOException($"no runtime for handler \"{handler}\" is configured; link its program as {program}");
        File.WriteAllText(places.RuntimeFileOf(uid), program);
    }

    /// <summary>Null for orun.</summary>
    public OtherRuntime? Of(string uid) =>
        File.Exists(places.RuntimeFileOf(uid))
            ? new OtherRuntime(File.ReadAllText(places.RuntimeFileOf(uid)), places.RuntimeRootOf(uid))
            : null;

    public OtherRuntime? OfContainer(string id) => Of(PodPlaces.UidOf(id));
}
