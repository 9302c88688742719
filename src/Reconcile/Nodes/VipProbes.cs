using System.Collections.Immutable;
using Orchestrator.Model.Nodes;

namespace Orchestrator.Reconcile.Nodes;

/// <summary>As a number, a set is larger the more it is worth. The numbers are sent between releases.</summary>
[Flags]
public enum VipListeners
{
    None = 0,
    Api = 1,
    Http = 2,
    Https = 4,
}

/// <summary>The TCP ports on which a server listens; 0 for none.</summary>
public readonly record struct VipPorts(int Api, int Http, int Https)
{
    public IEnumerable<(VipListeners Listener, int Port)> All() =>
        new (VipListeners Listener, int Port)[]
        {
            (VipListeners.Api, Api),
            (VipListeners.Http, Http),
            (VipListeners.Https, Https),
        }.Where(each => each.Port > 0);
}

/// <summary>What connecting to a server has shown. A listener in neither set is unknown.</summary>
public readonly record struct VipAccess(VipListeners Open, VipListeners Blocked)
{
    /// <summary>One peer that gets through is enough: the fault may be the other one's own.</summary>
    internal static VipAccess Combine(IEnumerable<VipAccess> results) =>
        results.Aggregate(default(VipAccess), (all, each) =>
            new(all.Open | each.Open, (all.Blocked | each.Blocked) & ~(all.Open | each.Open))
        );

    internal bool IsBetterThan(VipAccess other) => Open > other.Open && (Open & other.Blocked) != VipListeners.None;
}

public readonly record struct VipProbeTarget(string Peer, VipListeners Listener);

/// <summary>Debounces one server's TCP probes of its peers, and paces them.</summary>
public sealed class VipProbes
{
    public static readonly TimeSpan Timeout = ClusterTiming.VipProbe;

    internal static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(5);

    /// <summary>So many equal results in a row change the verdict.</summary>
    const int Threshold = 3;

    Dictionary<VipProbeTarget, History> _targets = [];

    /// <summary>By the peer's name.</summary>
    public ImmutableDictionary<string, VipAccess> Results { get; private set; } =
        ImmutableDictionary<string, VipAccess>.Empty;

    /// <summary>From the start of one round to the next.</summary>
    public TimeSpan Interval { get; private set; } = Timeout;

    /// <param name="round">Targets that it lacks are forgotten.</param>
    public void Record(IEnumerable<(VipProbeTarget Target, bool Connected)> round)
    {
        _targets = round.ToDictionary(
            each => each.Target,
            each => _targets.GetValueOrDefault(each.Target).After(each.Connected)
        );
        Interval = _targets.Values.All(each => each.IsOpen == each.Last) ? IdleInterval : Timeout;
        Results = _targets
            .GroupBy(each => each.Key.Peer, each => each.Value.AccessTo(each.Key.Listener))
            .ToImmutableDictionary(peer => peer.Key, peer => VipAccess.Combine(peer));
    }

    readonly record struct History(bool? IsOpen, bool Last, int Streak)
    {
        public History After(bool connected)
        {
            var streak = connected == Last ? Math.Min(Streak + 1, Threshold) : 1;
            return new(streak == Threshold ? connected : IsOpen, connected, streak);
        }

        public VipAccess AccessTo(VipListeners listener) =>
            new(IsOpen == true ? listener : VipListeners.None, IsOpen == false ? listener : VipListeners.None);
    }
}
