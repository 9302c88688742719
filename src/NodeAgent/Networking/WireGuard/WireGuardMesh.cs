using System.Net;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using Orchestrator.Contracts;
using Orchestrator.Model.Nodes;
using Orchestrator.NodeAgent.Networking.Netlink;
using Orchestrator.NodeAgent.Supervision;
using Orchestrator.Reconcile.Mesh;
using Orchestrator.Reconcile.Nodes;
using Route = Orchestrator.NodeAgent.Networking.Netlink.Route;

namespace Orchestrator.NodeAgent.Networking.WireGuard;

/// <param name="LocalAddress">Finds the link whose MTU counts.</param>
sealed record MeshOptions(string KeyFile, TimeSpan KeyLifetime, IPAddress LocalAddress, bool BehindNat);

/// <summary>Keeps the WireGuard interface as <see cref="MeshPlanner"/> plans it, and rotates the node's key.</summary>
sealed partial class WireGuardMesh(NetworkNamespace home, MeshOptions options, TimeProvider time, ILogger log)
    : IDisposable
{
    /// <summary>A peer's packets are dropped from its switch of keys until the next poll, so polls are fast around one.</summary>
    static readonly TimeSpan Poll = TimeSpan.FromSeconds(2),
        FastPoll = TimeSpan.FromMilliseconds(100),
        FastPollLasts = TimeSpan.FromSeconds(15);

    /// <summary>WireGuard renews a session after two minutes, and drops it after three.</summary>
    static readonly TimeSpan SessionLifetime = TimeSpan.FromMinutes(3);

    readonly HandshakeAges _handshakes = new(time);
    readonly SemaphoreSlim _turn = new(1);
    readonly ChangeSignal _changes = new();
    readonly WireGuardDevice _device = new(home);
    volatile WireGuardReport? _report = IdleReport(options);
    volatile MeshView? _view;
    volatile string? _guardFailure,
        _relay;
    volatile int _index,
        _routedIndex,
        _linkMtu = MeshPlanner.InternetMtu;
    long _toldAt;
    bool _isRemoved;
    WireGuardKeys? _keys;
    Dictionary<string, string?> _endpoints = [];
    HashSet<string> _unreachable = [];

    /// <summary>For the heartbeat. Nobody may change it.</summary>
    public WireGuardReport? Report => _report;

    public string? Relay => _relay;

    public int Mtu => MeshPlanner.Mtu(_linkMtu, options.BehindNat);

    /// <summary>Before the routes are set. A failure is reported and not thrown, so that the cleartext routes still go.</summary>
    /// <param name="force">False to leave the packet filter as it is while it stands.</param>
    public async Task ConfigureAsync(ClusterNetwork network, string bridge, bool force, CancellationToken cancel)
    {
        if (network.Mesh is null && _isRemoved)
            return;
        await _turn.WaitAsync(cancel);
        try
        {
            _view = network.Mesh;
            if (force)
                Volatile.Write(ref _toldAt, time.GetTimestamp());
            if (network.Mesh is { } view)
                await SyncAsync(view, mayRotate: false, cancel);
            else
                await RemoveAsync(cancel);
            _isRemoved = network.Mesh is null;
        }
        finally
        {
            _turn.Release();
            _changes.Notify();
        }

        try
        {
            if (network.Mesh is { Encrypts: true } && (force || !CleartextGuard.Stands(home)))
                await CleartextGuard.SetAsync(home, network, bridge, _device.Name, cancel);
            _guardFailure = null;
        }
        catch (Exception failure) when (failure is IOException or TimeoutException)
        {
            _guardFailure = $"cleartext that arrives for its pods is not dropped: {failure.Message}";
        }
    }

    /// <summary>The routes into the tunnel. Without an interface there are none, and other nodes' pods are unreachable.</summary>
    public IReadOnlyList<Route> Reach(Links links, AddressRange own, MeshView view)
    {
        if (links.Find(_device.Name) is not { } index)
            return [];
        links.AddAddress(index, AddressRange.Only(own.First), own.First);
        if (Ipv6.IsThere)
        {
            Ipv6.Enable(_device.Name);
            Ipv6.Distrust(_device.Name);
        }

        _routedIndex = index;
        return
        [
            .. from node in view.Nodes
            where node.Name != view.Self.Name
            from range in node.Ranges.Take(Ipv6.IsThere ? 2 : 1)
            select new Route(new(range), Interface: index, Mtu: MeshPlanner.RouteMtu(Mtu, node)),
        ];
    }

    /// <summary>Sleeps while the cluster has no WireGuard.</summary>
    /// <param name="hasLease">Without one, what is known of the other nodes may be outdated, and the key stays.</param>
    /// <param name="resync">Sets the routes and the packet filter again.</param>
    public async Task RunAsync(
        Func<IEnumerable<string>> unreachable,
        Func<bool> hasLease,
        Func<CancellationToken, Task> resync,
        CancellationToken cancel
    )
    {
        while (true)
        {
            await _changes.UntilAsync(() => _view is not null, cancel);
            var changed = _changes.Next;
            await _turn.WaitAsync(cancel);
            try
            {
                _unreachable = [.. unreachable()];
                if (_view is { } view)
                    await SyncAsync(view, view.Encrypts && hasLease(), cancel);
            }
            finally
            {
                _turn.Release();
            }

            if (_view is { Encrypts: true } && (_index != _routedIndex || !CleartextGuard.Stands(home)))
            {
                await resync(cancel);
                changed = _changes.Next; // or a resync that fails would repeat at once
            }

            var expectsSwitch =
                _report?.StandbyKeys.Count > 0 && time.GetElapsedTime(Volatile.Read(ref _toldAt)) < FastPollLasts;
            await changed
                .WaitAsync(expectsSwitch ? FastPoll : Poll, time, cancel)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public void Dispose() => _turn.Dispose();

    static WireGuardReport? IdleReport(MeshOptions options) => options.BehindNat ? new() { BehindNat = true } : null;

    async Task SyncAsync(MeshView view, bool mayRotate, CancellationToken cancel)
    {
        WireGuardReport report = new()
        {
            BehindNat = options.BehindNat,
            Encrypts = view.Encrypts,
            Ready = view.Encrypts,
        };
        try
        {
            Wg wg = new(home, _device.Name);
            _linkMtu = home.WithLinks(links => links.MtuAt(options.LocalAddress)) ?? _linkMtu;
            var keys = _keys ??= LoadKeys()
                ?? new WireGuardKeys(await wg.NewKeyAsync(time.GetUtcNow(), cancel)).Save(options.KeyFile);
            _index = await _device.EnsureAsync(Mtu, cancel);
            var seen = await ApplyAsync(wg, view, keys.Current, cancel);
            report.StandbyKeys.AddRange(
                from node in view.Nodes
                let key = node.Identity?.NextKey ?? ""
                where node.Name != view.Self.Name && key.Length > 0
                select key
            );
            if (!view.Encrypts && MeshPlanner.Unconnected(view.Self, view.Nodes, seen).ToList() is [_, ..] missing)
                report.Problem =
                    $"it has no WireGuard tunnel to {HostReports.Names(missing)}; open UDP port {PodEncryption.Port} between the nodes";
            else
                (report.Ready, report.Problem) = (true, _guardFailure ?? "");

            if (mayRotate && keys.Next is null && keys.Current.IsDue(options.KeyLifetime, time.GetUtcNow()))
                _keys = (keys with { Next = await wg.NewKeyAsync(time.GetUtcNow(), cancel) }).Save(options.KeyFile);
            else if (mayRotate && keys.Next is { } next && MeshPlanner.MaySwitch(view.Self, next.Public, seen))
            {
                _keys = new WireGuardKeys(next with { Created = time.GetUtcNow() }).Save(options.KeyFile);
                await ApplyAsync(wg, view, next, cancel);
                LogRotated(log, next.Public);
            }
        }
        catch (Exception failure) when (failure is IOException or TimeoutException or UnauthorizedAccessException)
        {
            report.Problem = $"WireGuard failed: {failure.Message}";
        }

        (report.Key, report.NextKey, report.LinkMtu) = (
            _keys?.Current.Public ?? "",
            _keys?.Next?.Public ?? "",
            _linkMtu
        );
        if (report.Problem.Length > 0 && report.Problem != _report?.Problem)
            LogProblem(log, report.Problem);
        _report = report;
    }

    async Task<MeshObservation> ApplyAsync(Wg wg, MeshView view, KeyPair key, CancellationToken cancel)
    {
        var state = await wg.ShowAsync(cancel);
        var connected = _handshakes.Within(
            SessionLifetime,
            state.Peers.Select(peer => (peer.Key, peer.Value.Handshake))
        );
        MeshObservation seen = new(connected, _unreachable);
        var plan = MeshPlanner.Plan(view.Self, view.Nodes, seen);
        await wg.SetAsync(state, key, plan.Peers, _endpoints, cancel);
        _endpoints = state.Peers.ToDictionary(peer => peer.Key, peer => peer.Value.Endpoint);
        if (plan.Relay is { } relay && relay != _relay)
            LogRelay(log, relay);
        _relay = plan.Relay;
        return seen;
    }

    WireGuardKeys? LoadKeys()
    {
        try
        {
            return WireGuardKeys.Load(options.KeyFile);
        }
        catch (JsonException)
        {
            LogProblem(log, $"{options.KeyFile} is damaged; creating a new key");
            return null;
        }
    }

    async Task RemoveAsync(CancellationToken cancel)
    {
        if (CleartextGuard.Stands(home))
            await CleartextGuard.RemoveAsync(home, cancel);
        _device.Remove();
        File.Delete(options.KeyFile);
        _keys = null;
        _relay = null;
        _report = IdleReport(options);
    }

    [LoggerMessage(8601, LogLevel.Warning, "pod encryption: {Problem}")]
    private static partial void LogProblem(ILogger log, string problem);

    [LoggerMessage(8602, LogLevel.Information, "rotated the WireGuard key; the public key is now {Key}")]
    private static partial void LogRotated(ILogger log, string key);

    [LoggerMessage(8603, LogLevel.Information, "reaching other nodes behind NAT through {Relay}")]
    private static partial void LogRelay(ILogger log, string relay);
}
