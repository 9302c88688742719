using System.Text;
using Grpc.Core;
using Orchestrator.Contracts;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.NodeAgent.Machine;
using Orchestrator.NodeAgent.Plugins;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Cri;

/// <summary>Remembers which runtime has the node's pods. Another one would not see them, and would start them again.</summary>
public static class RuntimeChoice
{
    /// <summary>Records the runtime of these options.</summary>
    /// <exception cref="IOException">Another runtime still has pods.</exception>
    public static void Claim(NodeAgentOptions options)
    {
        var recorded = Recorded(options);
        if (recorded == options.CriSocket)
            return;
        var sandboxes = Path.Combine(options.RunDirectory, "pods");
        if (HasProcesses(options) || (Directory.Exists(sandboxes) && Directory.EnumerateDirectories(sandboxes).Any()))
        {
            throw new IOException(
                $"this node has pods on {(recorded is null ? "orun" : $"containerd at {recorded}")}. To change --cri-endpoint, "
                    + "drain the node, and stop what is left with `orchd reset --keep-data`"
            );
        }

        PrivateDirectory.Make(options.DataDirectory);
        DurableFile.Replace(PathOf(options), Encoding.UTF8.GetBytes(options.CriSocket ?? ""));
    }

    /// <summary>Removes the agent's sandboxes, images and CNI plugin from the recorded containerd, if there is one.</summary>
    internal static async Task CleanUpAsync(NodeAgentOptions options, PodPlaces places, CancellationToken cancel)
    {
        if (Recorded(options) is not { } socket)
            return;
        using CriClient client = new(socket);
        CriImages images = new(client);
        CriSandboxes sandboxes = new(options, places, client, images);
        try
        {
            foreach (var sandbox in await client.SandboxesAsync(null, cancel))
                await sandboxes.RemoveAsync(sandbox.Metadata.Uid, cancel);
            await images.CollectAsync(_ => false, cancel);
            CniHandoff.Uninstall(await ContainerdConfig.ReadAsync(client, cancel));
        }
        catch (PluginException e) when (e.Code is StatusCode.Unavailable or StatusCode.Unimplemented)
        {
            // Without pods, a mistyped endpoint or an uninstalled containerd must not prevent a reset.
            if (HasProcesses(options))
                throw new IOException($"{e.Message}; start it so that its pods can be removed, or reboot", e);
        }
    }

    static bool HasProcesses(NodeAgentOptions options) => PodCgroups.Processes(options.CgroupRoot).Count > 0;

    static string? Recorded(NodeAgentOptions options) =>
        File.Exists(PathOf(options)) && File.ReadAllText(PathOf(options)) is { Length: > 0 } socket ? socket : null;

    static string PathOf(NodeAgentOptions options) => Path.Combine(options.DataDirectory, "cri-endpoint");
}
