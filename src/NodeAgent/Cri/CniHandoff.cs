using System.Text;
using Orchestrator.Contracts;
using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Cri;

/// <summary>
/// A CNI plugin that passes a new sandbox's network namespace to the agent and waits until the agent has connected it.
/// That can't be done afterwards: gVisor and Kata read the interfaces when the sandbox starts.
/// </summary>
static class CniHandoff
{
    const string Plugin = "orch-handoff",
        ConfigFile = "00-orch.conflist";
    const string Config = $$"""{"cniVersion": "0.4.0", "name": "orch", "plugins": [{"type": "{{Plugin}}"}]}""";

    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);
    static readonly Lock Installing = new();

    /// <exception cref="IOException">containerd has another network, which would bypass the cluster's.</exception>
    public static void Install(ContainerdConfig config, NodeAgentOptions options)
    {
        var directory = Path.TrimEndingDirectorySeparator(Directory.CreateDirectory(config.CniConfigurations).FullName);
        if (directory == options.CniConfigurations?.TrimEnd('/'))
            throw new IOException($"containerd's cni.conf_dir and --cni-conf-dir must differ; both are {directory}");
        var other = Directory
            .EnumerateFiles(directory)
            .FirstOrDefault(path =>
                Path.GetFileName(path) != ConfigFile && Path.GetExtension(path) is ".conf" or ".conflist" or ".json"
            );
        if (other is not null)
            throw new IOException(
                $"containerd has another network, {other}; set its cni.conf_dir to an empty directory"
            );
        lock (Installing)
        {
            Directory.CreateDirectory(config.CniPlugins);
            Write(
                Path.Combine(config.CniPlugins, Plugin),
                Script(options.RunDirectory),
                DurableFile.OwnerOnly | UnixFileMode.UserExecute
            );
            Write(Path.Combine(directory, ConfigFile), Config, DurableFile.OwnerOnly);
        }
    }

    public static void Uninstall(ContainerdConfig config)
    {
        string[] files = [Path.Combine(config.CniConfigurations, ConfigFile), Path.Combine(config.CniPlugins, Plugin)];
        foreach (var file in files.Where(File.Exists))
            File.Delete(file);
    }

    /// <summary>Runs a sandbox, and serves the plugin meanwhile.</summary>
    public static async Task<PodAddresses> RunAsync(
        PodNamespaces namespaces,
        Func<CancellationToken, Task> runSandbox,
        Func<Task<PodAddresses>> connect,
        CancellationToken cancel
    )
    {
        namespaces.Remove();
        var request = Path.Combine(PrivateDirectory.Make(namespaces.Directory), "request");
        var running = runSandbox(cancel);
        while (!File.Exists(request))
        {
            if (running.IsCompleted)
            {
                await running;
                throw new IOException($"containerd did not call the CNI plugin {Plugin}");
            }

            await Task.Delay(PollInterval, CancellationToken.None);
        }

        PodAddresses? addresses = null;
        try
        {
            await File.WriteAllBytesAsync(namespaces.Network, [], cancel);
            Mounts.Bind(request, namespaces.Network);
            addresses = await connect();
        }
        finally
        {
            DurableFile.Replace(
                Path.Combine(namespaces.Directory, "response"),
                Encoding.UTF8.GetBytes($"{addresses?.Ipv4}")
            );
            // After a failure here, containerd's error is only its echo.
            await running.ConfigureAwait(
                addresses is null ? ConfigureAwaitOptions.SuppressThrowing : ConfigureAwaitOptions.None
            );
        }

        return addresses;
    }

    static void Write(string path, string text, UnixFileMode mode)
    {
        if (!File.Exists(path) || File.ReadAllText(path) != text)
            DurableFile.Replace(path, Encoding.UTF8.GetBytes(text), mode);
    }

    // containerd kills it when the agent's call ends. DEL does nothing: the agent disconnects its pods itself.
    static string Script(string runDirectory) =>
        $$"""
            #!/bin/sh
            # Written by orchd, which connects the sandbox.
            fail() { echo '{"cniVersion": "0.4.0", "code": 11, "msg": "orchd did not connect this sandbox"}'; exit 1; }
            [ "$CNI_COMMAND" != VERSION ] || echo '{"cniVersion": "0.4.0", "supportedVersions": ["0.4.0"]}'
            [ "$CNI_COMMAND" = ADD ] || exit 0
            uid=${CNI_ARGS##*K8S_POD_UID=}
            cd '{{runDirectory.Replace("'", @"'\''", StringComparison.Ordinal)}}'/pods/"${uid%%;*}"/ns || fail
            ln -s "$CNI_NETNS" request || fail
            until [ -e response ]; do [ -e request ] || fail; sleep 0.02; done
            [ -s response ] || fail
            printf '{"cniVersion": "0.4.0", "interfaces": [{"name": "%s"}],' "$CNI_IFNAME"
            printf '"ips": [{"version": "4", "interface": 0, "address": "%s/32"}]}' "$(cat response)"

            """;
}
