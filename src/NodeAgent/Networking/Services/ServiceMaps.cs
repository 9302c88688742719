using System.Net;
using Microsoft.Extensions.Logging;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.NodeAgent.Networking.Netlink;
using Orchestrator.Reconcile.Services;

namespace Orchestrator.NodeAgent.Networking.Services;

/// <summary>
/// Keeps the node's maps of services as the objects say. A change is one transaction of what differs; after one that was refused, and at the start, the
/// whole table is made anew. One caller at a time.
/// </summary>
/// <param name="pods">The addresses of all nodes' pods; null while they are not known.</param>
/// <param name="ipv6">The cluster's IPv6 addresses; null while it has none.</param>
/// <param name="unanswered">Hears of pods that nothing new is led to.</param>
sealed partial class ServiceMaps(NetworkNamespace home, string node, Func<AddressRange?> pods, Func<Ipv6Plan?> ipv6, UnansweredConnections unanswered, ILogger log)
{
    // By family, those that stand.
    readonly Dictionary<IpFamily, HashSet<string>> _chains = new() { [IpFamily.IPv4] = new(StringComparer.Ordinal), [IpFamily.IPv6] = new(StringComparer.Ordinal) };
    readonly Dictionary<ServiceName, Dictionary<Frontend, TargetPool>> _programmed = [];
    readonly Dictionary<ServiceName, HashSet<BalancedAddresses.Element>> _balanced = [];
    NetworkObjects _objects = NetworkObjects.Empty;
    bool _stands;
    Ipv6Plan? _plan;
    AddressRange? _pods;

    /// <summary>Makes the maps what the objects say of these services.</summary>
    /// <exception cref="IOException">The kernel refuses it; the maps are as before, and are made anew with the next call.</exception>
    public async Task SetAsync(NetworkObjects objects, IReadOnlyCollection<ServiceName> touched, CancellationToken cancel)
    {
        var plan = ipv6();
        var clients = pods();
        if (plan != _plan || clients != _pods) _stands = false;
        (_plan, _pods) = (plan, clients);
        if (!_stands)
        {
            _programmed.Clear();
            _balanced.Clear();
        }

        var names = _stands ? touched : [.. objects.All.Keys];
        Dictionary<ServiceName, Dictionary<Frontend, TargetPool>> next = [];
        List<PoolChange> changes = [];
        foreach (var name in names)
        {
            var before = _programmed.GetValueOrDefault(name) ?? [];
            var after = Pools(objects.Of(name), before, plan);
            next[name] = after;
            changes.AddRange(before.Keys.Union(after.Keys).Select(frontend => new PoolChange(frontend, before.GetValueOrDefault(frontend), after.GetValueOrDefault(frontend))));
        }

        var balanced = names.ToDictionary(static name => name, name => BalancedAddresses.Of(objects.Of(name).Service));
        var rules = Rules(IpFamily.IPv4, ServiceNetwork.Range, clients) + (plan is null ? "" : Rules(IpFamily.IPv6, plan.Services, new AddressRange(plan.Prefix)));
        var stood = _stands;
        if (rules.Length > 0)
        {
            _stands = false; // until it is known that the kernel has taken it
            unanswered.Led([.. Targets(changes, PortProtocol.TCP, change => (change.After, change.Before)).Select(EndpointOf)]);
            if (stood) await Nft.RunAsync(home, rules, cancel);
            else await MakeAnewAsync(rules, changes, plan is null ? [IpFamily.IPv4] : [IpFamily.IPv4, IpFamily.IPv6], cancel);
        }

        foreach (var (name, pools) in next)
        {
            if (pools.Count > 0) _programmed[name] = pools;
            else _programmed.Remove(name);
            if (balanced[name].Count > 0) _balanced[name] = balanced[name];
            else _balanced.Remove(name);
        }

        if (stood && rules.Length > 0) await ForgetAsync(changes, cancel);
        _stands = true;
        // Pods that were on their way out and are gone.
        unanswered.Gone(NotLedTo(touched.SelectMany(name => Listed(_objects.Of(name), leaving: true).Except(Listed(objects.Of(name), leaving: false))).ToHashSet()));
        _objects = objects;

        string Rules(IpFamily family, IPNetwork range, AddressRange? inside)
        {
            var own = changes.Where(change => change.Frontend.Family == family);
            return (_stands ? ServiceRules.Change(NftFamily.Of(family), own, _chains[family]) : ServiceRules.Whole(NftFamily.Of(family), range, inside, own, _chains[family]))
                + BalancedAddresses.Change(NftFamily.Of(family), _balanced, balanced);
        }
    }

    /// <summary>Makes the maps anew where another program has taken their table away.</summary>
    /// <exception cref="IOException">The kernel refuses it.</exception>
    public async Task MendAsync(NetworkObjects objects, CancellationToken cancel)
    {
        if (FilterTables.Has(home, NftFamily.Ipv4, ServiceRules.Table) && (_plan is null || FilterTables.Has(home, NftFamily.Ipv6, ServiceRules.Table))) return;
        _stands = false;
        await SetAsync(objects, [], cancel);
    }

    // The table that goes may be that of an agent before this one. Whom it remembers goes along, but must not cost the services their rules.
    async Task MakeAnewAsync(string rules, List<PoolChange> all, IpFamily[] families, CancellationToken cancel)
    {
        var remembered = "";
        foreach (var family in families) remembered += await RememberedAsync(family, all, cancel);
        try
        {
            await Nft.RunAsync(home, rules + remembered, cancel);
        }
        catch (Exception refused) when (remembered.Length > 0 && !cancel.IsCancellationRequested)
        {
            LogDrawnAnew(log, refused.Message);
            await Nft.RunAsync(home, rules, cancel);
        }
    }

    async Task<string> RememberedAsync(IpFamily family, List<PoolChange> all, CancellationToken cancel)
    {
        try
        {
            return await StickyClients.TakeAlongAsync(home, family, all, cancel);
        }
        catch (Exception unknown) when (!cancel.IsCancellationRequested)
        {
            LogDrawnAnew(log, unknown.Message); // as at the first start of all, when there is no table
            return "";
        }
    }

    Dictionary<Frontend, TargetPool> Pools(KnownService known, Dictionary<Frontend, TargetPool> before, Ipv6Plan? plan)
    {
        Dictionary<Frontend, TargetPool> pools = [];
        if (known.Service is not { } service) return pools;
        foreach (var (frontend, pool) in NodeServices.Of(service, known.Slices.OrderBy(each => each.Key, StringComparer.Ordinal).Select(each => each.Value), node).Where(each => each.Frontend.Family == IpFamily.IPv4 || plan is not null))
            pools[frontend] = before.TryGetValue(frontend, out var old) ? pool with { Targets = NodeServices.Arranged(old.Targets, pool.Targets) } : pool;
        return pools;
    }

    // What one side of the changes has and the other has not.
    static HashSet<Target> Targets(List<PoolChange> changes, PortProtocol protocol, Func<PoolChange, (TargetPool? Has, TargetPool? HasNot)> sides) =>
    [
        .. from change in changes
           where change.Frontend.Protocol == protocol
           let pools = sides(change)
           from target in (pools.Has?.Targets ?? []).Except(pools.HasNot?.Targets ?? [])
           select target,
    ];

    // Without those that another service leads to: there, such an address may be another pod's.
    HashSet<IPEndPoint> NotLedTo(HashSet<Target> targets)
    {
        if (targets.Count > 0)
        {
            foreach (var pool in _programmed.Values.SelectMany(pools => pools.Values)) targets.ExceptWith(pool.Targets);
        }

        return [.. targets.Select(EndpointOf)];
    }

    static IPEndPoint EndpointOf(Target target) => new(IPAddress.Parse(target.Address), target.Port);

    /// <param name="leaving">Only those that take no connections any more and may still serve the ones that they have.</param>
    static IEnumerable<Target> Listed(KnownService known, bool leaving) =>
        from slice in known.Slices.Values
        from port in slice.RoutedPorts()
        where port.Protocol == PortProtocol.TCP
        from endpoint in slice.Endpoints
        where (!leaving || endpoint.Conditions.Terminating == true) && endpoint.Addresses.Count > 0 && IPAddress.TryParse(endpoint.Addresses[0], out _)
        select new Target(endpoint.Addresses[0], port.Port);

    // What clients are remembered to be led to, and flows that have no end of their own, must not outlive the pod.
    async Task ForgetAsync(List<PoolChange> changes, CancellationToken cancel)
    {
        unanswered.Withdrawn(NotLedTo(Targets(changes, PortProtocol.TCP, change => (change.Before, change.After))));
        var opened = changes.Where(change => change.Frontend.Protocol == PortProtocol.UDP && change.Before is null && change.After is not null).Select(change => change.Frontend.Port).ToHashSet();
        if (opened.Count > 0) home.Run(() => Connections.ForgetUnledUdp(opened));
        var udp = Targets(changes, PortProtocol.UDP, change => (change.Before, change.After)).Select(EndpointOf).ToHashSet();
        if (udp.Count > 0)
        {
            var flows = home.Run(() => Connections.ForgetUdp(udp));
            if (flows > 0) LogForgotten(log, flows);
        }

        var sticky = changes.Where(change => change is { Before.StickySeconds: > 0, After: not null }).ToList();
        if (sticky.Count > 0) await StickyClients.FollowAsync(home, sticky, cancel);
    }

    [LoggerMessage(164, LogLevel.Information, "session affinity was reset: {Problem}")]
    private static partial void LogDrawnAnew(ILogger log, string problem);

    [LoggerMessage(160, LogLevel.Debug, "deleted {Flows} UDP conntrack entries of removed endpoints")]
    private static partial void LogForgotten(ILogger log, int flows);
}
