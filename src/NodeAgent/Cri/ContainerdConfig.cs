using System.Text.Json.Nodes;
using Orchestrator.NodeAgent.Cri.Protocol;

namespace Orchestrator.NodeAgent.Cri;

/// <summary>The settings of containerd that the agent depends on, from its verbose status.</summary>
/// <param name="NetworkProblem">Null once it has loaded a CNI configuration.</param>
sealed record ContainerdConfig(JsonNode Json, string? NetworkProblem)
{
    public string CniConfigurations =>
        Text(Json["cni"]?["confDir"]) ?? throw new IOException("containerd has no cni.conf_dir");

    public string CniPlugins =>
        Text(Json["cni"]?["binDir"])
        ?? Text(Json["cni"]?["binDirs"]?.AsArray().FirstOrDefault())
        ?? throw new IOException("containerd has no cni.bin_dir");

    /// <summary>containerd 2 does not report its sandbox image, so its releases' defaults are assumed.</summary>
    public IReadOnlyList<string> SandboxImages =>
        Text(Json["sandboxImage"]) is { } image
            ? [image]
            : ["registry.k8s.io/pause:3.10", "registry.k8s.io/pause:3.10.1"];

    /// <summary>The sandbox image that containerd failed to pull; null for any other error.</summary>
    public static string? MissingSandboxImage(string error) =>
        error.Split("failed to get sandbox image \"") is [_, var rest, ..] ? rest.Split('"')[0] : null;

    public static async Task<ContainerdConfig> ReadAsync(CriClient client, CancellationToken cancel)
    {
        var status = await client.CallAsync(client.Runtime.StatusAsync, new StatusRequest { Verbose = true }, cancel);
        return
            JsonNode.Parse(status.Info.GetValueOrDefault("config", "{}")) is { } json && json["containerd"] is not null
            ? new(
                json,
                status
                    .Status.Conditions.FirstOrDefault(each => each is { Type: "NetworkReady", Status: false })
                    ?.Message
            )
            : throw new IOException($"the runtime at {client.Socket} is not containerd");
    }

    /// <param name="handler">Null for the default one.</param>
    /// <exception cref="IOException">Pods can't run with it.</exception>
    public void Require(string? handler)
    {
        handler ??= $"{Json["containerd"]?["defaultRuntimeName"]}";
        var runtime = Json["containerd"]?["runtimes"]?[handler]
            ?? throw new IOException($"no runtime for handler \"{handler}\" is configured in containerd");
        if (Text(runtime["options"]?["SystemdCgroup"]) == "true")
            throw new IOException($"containerd's runtime {handler} needs SystemdCgroup = false");
        if (Text(runtime["cniConfDir"]) is not null)
            throw new IOException($"containerd's runtime {handler} must not have a cni_conf_dir");
    }

    static string? Text(JsonNode? node) => $"{node}" is { Length: > 0 } text ? text : null;
}
