using Microsoft.Extensions.Logging;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Policies;
using Orchestrator.NodeAgent.Networking.Netlink;

namespace Orchestrator.NodeAgent.Networking.Policies;

/// <summary>
/// Keeps the node's packet filter as the policies say of its pods. A pod is limited before its first container starts: setting it up waits for that.
/// </summary>
sealed partial class PolicyFilter(NetworkNamespace home, TimeProvider time, ILogger log) : IDisposable
{
    static readonly TimeSpan LookAgain = TimeSpan.FromSeconds(2);

    /// <summary>How long a pod waits for policies that a server has named: that server may be gone, and the policy too.</summary>
    static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    readonly SemaphoreSlim _turn = new(1);
    readonly TaskCompletionSource _restored = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly Dictionary<string, LocalPod> _pods = new(StringComparer.Ordinal);
    IReadOnlyList<NetworkPolicy> _policies = [];
    string _programmed = "";
    long _expected, _told, _revision;
    TaskCompletionSource _came = new(TaskCreationOptions.RunContinuationsAsynchronously);
    bool _settled;

    // Since this began: a table that was made is made anew or taken away.
    bool _hasIpv6;

    /// <summary>The cluster's ranges and nodes, once they are known.</summary>
    public Func<ClusterNetwork?>? Network { get; init; }

    public string Bridge { get; init; } = NodeNetwork.DefaultBridge;

    // IPv6 too in a cluster without it, since pods have link-local addresses.
    static NftFamily[] IsolatedFamilies => Ipv6.IsThere ? [NftFamily.Ipv4, NftFamily.Ipv6] : [NftFamily.Ipv4];

    NftFamily[] Families => _hasIpv6 ? [NftFamily.Ipv4, NftFamily.Ipv6] : [NftFamily.Ipv4];

    /// <summary>Takes up the pods that stand from before. Until then the kernel's rules stay what they were: without all pods they would leave some open.</summary>
    public Task RestoreAsync(IEnumerable<LocalPod> pods, CancellationToken cancel) => ChangeAsync(() =>
    {
        foreach (var pod in pods) _pods.TryAdd(pod.Pod.Metadata.Uid!, pod); // taken on only with one
        return _restored.TrySetResult();
    }, cancel);

    /// <summary>Makes a pod's limits stand.</summary>
    /// <exception cref="IOException">The kernel refuses them.</exception>
    public async Task AdmitAsync(LocalPod pod, CancellationToken cancel)
    {
        await _restored.Task.WaitAsync(cancel);
        await ExpectedAsync(pod, cancel);
        await ChangeAsync(() =>
        {
            _pods[pod.Pod.Metadata.Uid!] = pod; // as above
            return true;
        }, cancel);
    }

    /// <summary>Pods are told of by one stream and policies by another: those that begin from now on wait for the policies of this revision.</summary>
    public void Expect(long revision) => Volatile.Write(ref _expected, revision);

    void Came(long revision)
    {
        Volatile.Write(ref _revision, revision);
        Interlocked.Exchange(ref _came, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
    }

    async Task ExpectedAsync(LocalPod pod, CancellationToken cancel)
    {
        var expected = Volatile.Read(ref _expected);
        using CancellationTokenSource late = new(Patience, time);
        using var over = CancellationTokenSource.CreateLinkedTokenSource(cancel, late.Token);
        try
        {
            while (true)
            {
                var came = Volatile.Read(ref _came).Task; // before the look, so that nothing is missed
                if (Volatile.Read(ref _revision) >= expected) return;
                await came.WaitAsync(over.Token);
            }
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            LogLate(log, pod.Pod.Namespace, pod.Pod.Name);
        }
    }

    /// <summary>Follows the pods' labels, by which policies select them: they may be changed while a pod runs. And sees to it that the rules stand.</summary>
    public async Task RunAsync(Func<IEnumerable<Pod>> present, CancellationToken cancel)
    {
        using PeriodicTimer timer = new(LookAgain, time);
        while (!cancel.IsCancellationRequested)
        {
            await ((Task)timer.WaitForNextTickAsync(cancel).AsTask()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            try
            {
                await ChangeAsync(() => present().Aggregate(false, (changed, pod) => Follow(pod) || changed), cancel);
                await MendAsync(cancel);
            }
            catch (Exception e) when (e is IOException or TimeoutException or OperationCanceledException)
            {
                if (!cancel.IsCancellationRequested) LogRefused(log, e.Message); // and done again
            }
        }
    }

    /// <summary>Makes the rules anew where another program has taken their table away: all pods are open meanwhile.</summary>
    /// <exception cref="IOException">The kernel refuses them; it is tried again.</exception>
    public Task MendAsync(CancellationToken cancel) => ChangeAsync(() =>
    {
        if ((_policies.Count == 0 || Families.All(family => FilterTables.Has(home, family, PolicyRules.Table)))
            && (_pods.Values.All(pod => PodEgress.Of(pod.Pod) is null) || IsolatedFamilies.All(family => FilterTables.Has(home, family, IsolationRules.Table)))) return false;
        _programmed = "";
        return true;
    }, cancel);

    public Task ForgetAsync(string podUid, CancellationToken cancel) => ChangeAsync(() => _pods.Remove(podUid), cancel);

    /// <summary>Makes these policies stand.</summary>
    /// <param name="revision">That they are of; null for the one before.</param>
    /// <exception cref="IOException">The kernel refuses them; it is tried again (<see cref="RunAsync"/>).</exception>
    public Task SetAsync(IEnumerable<NetworkPolicy> policies, long? revision, CancellationToken cancel) => ChangeAsync(() =>
    {
        var reported = PolicyLimit.Exceeding(_policies).Keys;
        _policies = [.. policies];
        foreach (var (key, problem) in PolicyLimit.Exceeding(_policies).ExceptBy(reported, each => each.Key))
            LogOversized(log, key.Namespace, key.Name, problem);
        _told = revision ?? _told;
        return true;
    }, cancel);

    bool Follow(Pod pod)
    {
        if (!_pods.TryGetValue(pod.Metadata.Uid!, out var known) || ReferenceEquals(known.Pod, pod)) return false;
        _pods[pod.Metadata.Uid!] = known with { Pod = pod };
        return true;
    }

    async Task ChangeAsync(Func<bool> change, CancellationToken cancel)
    {
        await _turn.WaitAsync(cancel);
        try
        {
            if ((!change() && _settled) || !_restored.Task.IsCompleted) return;
            _settled = false;
            _hasIpv6 |= _pods.Values.Any(pod => pod.Ipv6 is not null);
            var network = Network?.Invoke();
            var rules = string.Concat(Families.Select(family =>
                _policies.Count == 0 ? family.Without(PolicyRules.Table) : PolicyRules.Whole(family, _policies, _pods.Values, network?.ClusterRange)))
                + string.Concat(IsolatedFamilies.Select(family => IsolationRules.Whole(family, _policies, _pods.Values, network, Bridge)));
            if (rules != _programmed) await Nft.RunAsync(home, rules, cancel);
            (_programmed, _settled) = (rules, true);
            if (_told > _revision) Came(_told);
        }
        finally
        {
            _turn.Release();
        }
    }

    public void Dispose() => _turn.Dispose();

    [LoggerMessage(2790, LogLevel.Error, "network policy {Namespace}/{Policy} allows nothing: it {Problem}")]
    private static partial void LogOversized(ILogger log, string @namespace, string policy, string problem);

    [LoggerMessage(196, LogLevel.Warning, "pod {Namespace}/{Pod} starts with the cached network policies: the latest have not arrived")]
    private static partial void LogLate(ILogger log, string @namespace, string pod);

    [LoggerMessage(195, LogLevel.Error, "failed to sync network policies; will retry: {Problem}")]
    private static partial void LogRefused(ILogger log, string problem);
}
