using Grpc.Core;
using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.NodeAgent.Cri.Protocol;
using Orchestrator.NodeAgent.Machine;
using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeAgent.Plugins;

namespace Orchestrator.NodeAgent.Cri;

/// <summary>One sandbox for each pod, in the pod's cgroup and on the node's pod network.</summary>
sealed class CriSandboxes(NodeAgentOptions options, PodPlaces places, CriClient client, CriImages images)
{
    readonly string _bootId = File.ReadAllText("/proc/sys/kernel/random/boot_id");

    /// <summary>Whether one was connected since the last boot. It does not ask containerd, which may be down.</summary>
    public bool Has(string uid) => File.Exists(MarkerOf(uid));

    public string CgroupOf(string uid) => $"{options.CgroupRoot}/{uid}";

    public PodSandboxConfig ConfigOf(Pod pod, string uid) =>
        CriRequests.Sandbox(pod, CriClient.Labels(uid), CgroupOf(uid), places.LogsOf(uid));

    public async Task<string?> FindReadyAsync(string uid, CancellationToken cancel) =>
        Has(uid)
            ? (await client.SandboxesAsync(uid, cancel)).FirstOrDefault(each => each.State == SandboxState.Ready)?.Id
            : null;

    /// <summary>Gives containerd what it needs for a sandbox.</summary>
    /// <exception cref="IOException">Its configuration does not fit.</exception>
    public async Task PrepareAsync(string? handler, CancellationToken cancel)
    {
        var config = await ContainerdConfig.ReadAsync(client, cancel);
        config.Require(handler);
        CniHandoff.Install(config, options);
        foreach (var image in config.SandboxImages)
            await images.EnsureSandboxImageAsync(image, options.RuntimeProgram, cancel);
        if (config.NetworkProblem is not null)
            await Settling.WaitAsync(
                async () => (await ContainerdConfig.ReadAsync(client, cancel)).NetworkProblem,
                cancel
            );
    }

    public async Task<PodAddresses> CreateAsync(
        Pod pod,
        string uid,
        string? handler,
        Func<Task<PodAddresses>> connect,
        CancellationToken cancel
    )
    {
        if (await FindReadyAsync(uid, cancel) is not null)
            return await connect();
        await PrepareAsync(handler, cancel);
        await RemoveAsync(uid, cancel);
        RunPodSandboxRequest request = new() { Config = ConfigOf(pod, uid), RuntimeHandler = handler ?? "" };
        if (pod.Spec.HostNetwork)
            await RunAsync(cancel);
        var addresses = await (
            pod.Spec.HostNetwork ? connect() : CniHandoff.RunAsync(places.NamespacesOf(uid), RunAsync, connect, cancel)
        );
        await File.WriteAllBytesAsync(MarkerOf(uid), [], cancel);
        return addresses;

        async Task RunAsync(CancellationToken token)
        {
            try
            {
                await client.CallAsync(client.Runtime.RunPodSandboxAsync, request, token);
            }
            catch (PluginException e) when (ContainerdConfig.MissingSandboxImage(e.Message) is { } image)
            {
                await images.EnsureSandboxImageAsync(image, options.RuntimeProgram, token); // for the pod's retry
                throw;
            }
        }
    }

    /// <summary>Afterwards the pod has no process, even if containerd has lost track of one.</summary>
    public async Task RemoveAsync(string uid, CancellationToken cancel)
    {
        await Settling.WaitAsync(() => TryRemoveAsync(uid, cancel), cancel);
        await LeftoverProcesses.KillAsync(CgroupOf(uid), cancel);
        if (Has(uid))
            File.Delete(MarkerOf(uid));
    }

    async Task<string?> TryRemoveAsync(string uid, CancellationToken cancel)
    {
        try
        {
            foreach (var sandbox in await client.SandboxesAsync(uid, cancel))
            {
                await client.CallAsync(client.Runtime.StopPodSandboxAsync, new ById { Id = sandbox.Id }, cancel);
                await client.CallAsync(client.Runtime.RemovePodSandboxAsync, new ById { Id = sandbox.Id }, cancel);
            }

            return null;
        }
        catch (PluginException e) when (e.Code == StatusCode.Unknown)
        {
            // It exited during the call, a cancelled call is still at work, or its runtime can't stop it.
            await LeftoverProcesses.KillAsync(CgroupOf(uid), cancel);
            return e.Message;
        }
    }

    string MarkerOf(string uid) => Path.Combine(places.RunOf(uid), $"sandbox-{_bootId.Trim()}");
}
