using Orchestrator.NodeAgent.Containers;
using Orchestrator.NodeAgent.Cri.Protocol;

namespace Orchestrator.NodeAgent.Cri;

/// <summary>Lists the node's sandboxes and containers once for all pods: containerd 1.6 has no CRI events.</summary>
sealed class Relister(CriClient client, TimeProvider time)
{
    /// <summary>The kubelet's.</summary>
    static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    TaskCompletionSource<Listing> _next = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Outlives a failed listing, after which the loop is restarted.</summary>
    TaskCompletionSource<Listing>? _waiting;

    /// <summary>Kept while containerd is down.</summary>
    public Listing Latest { get; private set; } = new([], Array.Empty<CriContainer>().ToLookup(_ => ""));

    /// <summary>A listing that begins after this call, so that whatever existed before and is not in it is gone.</summary>
    public Task<Listing> NextAsync(CancellationToken cancel) => Volatile.Read(ref _next).Task.WaitAsync(cancel);

    public async Task RunAsync(CancellationToken cancel)
    {
        while (true)
        {
            _waiting ??= Interlocked.Exchange(ref _next, new(TaskCreationOptions.RunContinuationsAsynchronously));
            var ready = (await client.SandboxesAsync(null, cancel)).Where(each => each.State == SandboxState.Ready);
            var containers = await client.ContainersAsync(null, cancel);
            Latest = new(
                [.. ready.Select(each => each.Metadata.Uid)],
                containers.ToLookup(each => each.Labels[CriClient.UidLabel])
            );
            _waiting.SetResult(Latest);
            _waiting = null;
            await Task.Delay(Interval, time, cancel);
        }
    }
}

/// <summary>Both are by the pod's uid.</summary>
sealed record Listing(HashSet<string> ReadySandboxes, ILookup<string, CriContainer> Containers)
{
    public CriContainer? Find(string id) =>
        Containers[PodPlaces.UidOf(id)].FirstOrDefault(each => each.Labels[CriClient.IdLabel] == id);
}
