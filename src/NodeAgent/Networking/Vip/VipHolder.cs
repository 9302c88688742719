using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.Model.Nodes;
using Orchestrator.NodeAgent.Networking.Netlink;
using Orchestrator.Reconcile;
using Orchestrator.Reconcile.Nodes;

namespace Orchestrator.NodeAgent.Networking.Vip;

/// <summary>What becomes of the address when its edge process ends.</summary>
public enum VipExit
{
    HandOver,

    /// <summary>A successor process runs the election already.</summary>
    Replaced,

    /// <summary>A successor process starts once this one has exited.</summary>
    AwaitSuccessor,
}

/// <summary>Carries out <see cref="VipElection"/> on a thread of its own, so that a busy ingress delays no heartbeat.</summary>
public sealed partial class VipHolder
{
    static readonly TimeSpan Interval = ClusterTiming.VipHeartbeat;

    /// <summary>The daemon reports twice a second.</summary>
    static readonly TimeSpan ReportLifetime = ClusterTiming.VipReportValidity;

    static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);

    readonly IPAddress _address,
        _own;
    readonly VipPorts _ports;
    readonly OutcomeLog _outcomes;
    readonly VipChannel _channel;
    readonly AnnouncedAddresses _announced;
    readonly IVipTraffic? _traffic;
    readonly TimeProvider _clock;
    readonly ILogger _log;
    readonly long _started;
    readonly TaskCompletionSource<VipExit> _exit = new();
    volatile VipElection _election;
    volatile Timed<VipHealth> _reported = new(VipHealth.NoApi, default);
    volatile Timed<string>? _failure;
    volatile string? _holdFile;
    bool _hasLink = true;
    int? _interface;
    TimeSpan _quietUntil;

    /// <param name="socket">Bound to the options' endpoint.</param>
    /// <param name="traffic">Null without an ingress.</param>
    public VipHolder(
        string name,
        VipOptions options,
        Socket socket,
        IVipTraffic? traffic,
        OutcomeLog outcomes,
        TimeProvider clock,
        ILogger log
    )
    {
        (_address, _own) = (IPAddress.Parse(options.Address), IPEndPoint.Parse(options.Endpoint).Address);
        (_channel, _announced) = (new(options, socket), new(_own, log));
        (_traffic, _outcomes, _clock, _log) = (traffic, outcomes, clock, log);
        _holdFile = Path.Combine(options.CredentialDirectory, ClusterCopy.VipHoldFile);
        var (http, https) = traffic?.PortsAt(_own) ?? default;
        _ports = new(IPEndPoint.Parse(options.Endpoint).Port, http, https);
        using NetlinkSocket netlink = new();
        var isInherited = new Links(netlink).IndexAt(_address) is not null;
        if (isInherited)
            _announced.Repeat(_address);
        VipCandidate self = new(name, traffic is not null, VipHealth.NoApi) { Holder = isInherited ? name : "" };
        _election = new(self, options.Timeout, options.Grace);
        _started = clock.GetTimestamp();
        Running = Task.Factory.StartNew(
            Run,
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
    }

    /// <summary>Completes after <see cref="StopAsync"/>, or with an unexpected failure.</summary>
    public Task Running { get; }

    TimeSpan Now => _clock.GetElapsedTime(_started);

    VipHealth Health =>
        _holdFile is not null || Now - _failure?.At < RetryInterval ? VipHealth.Unable
        : _exit.Task.IsCompleted || _reported.Value == VipHealth.Leaving ? VipHealth.Leaving
        : Now - _reported.At < ReportLifetime ? _reported.Value
        : VipHealth.NoApi;

    /// <param name="health">The daemon's <see cref="VipHealth"/>.</param>
    public VipStatus Report(int health)
    {
        _reported = new((VipHealth)health, Now);
        var election = _election;
        return new()
        {
            Holder = election.Self.Holder,
            Peers = { election.Peers.Keys },
            Failure = _failure?.Value
                ?? (
                    _holdFile is { } hold ? $"it has not yet removed {hold}"
                    : election.IsDisplaced ? "it receives no heartbeats; check its firewall"
                    : ""
                ),
            Unreachable =
            {
                election.Reachability.Unreachable.Select(each => Describe(election, each.Key, each.Value)),
            },
            MayStop = MayStop(election),
        };
    }

    public Task StopAsync(VipExit exit)
    {
        _exit.TrySetResult(exit);
        return Running;
    }

    static VipUnreachableServer Describe(VipElection election, string name, VipListeners blocked)
    {
        var ports = (election.Peers.GetValueOrDefault(name)?.Candidate ?? election.Self).Ports.All();
        return new()
        {
            Name = name,
            Ports = { ports.Where(each => blocked.HasFlag(each.Listener)).Select(each => each.Port) },
        };
    }

    static bool MayStop(VipElection election) =>
        election is { Self.Health: <= VipHealth.Leaving, IsHandingOver: false };

    void Run()
    {
        using VipProber prober = new(_own);
        using AnnouncementListener announcements = new(_address);
        using VipConflicts conflicts = new(_address, _outcomes);
        for (var due = TimeSpan.Zero; ; )
        {
            var before = _election;
            var heartbeats = _channel.Receive(
                TimeSpan.FromMilliseconds(
                    Math.Clamp((due - Now).TotalMilliseconds, 1, prober.MaxWait.TotalMilliseconds)
                )
            );
            if (_holdFile is not null && !File.Exists(_holdFile))
                _holdFile = null;
            var health = Health;
            if (_exit.Task.IsCompleted && TryExit(_exit.Task.Result))
                return;
            var isDue = Now >= due;
            if (isDue)
                Observe();

            // Only a whole interval after the drain began, when handshakes under way have completed.
            var isIdle = isDue && before.IsHandingOver && _traffic?.IsIdle != false;
            var next = _election = heartbeats
                .Aggregate(Probe(before, health, prober, announcements, conflicts), (election, each) =>
                    election.Hear(each.Peer, each.ValidFor, Now)
                )
                .Step(new(health, _channel.KnownPeers, _hasLink, isIdle), Now);
            if (next.MustAnnounce)
                _announced.Repeat(_address);
            if (!isDue && next.Self == before.Self && next.IsHandingOver == before.IsHandingOver)
                continue;
            Publish(next.Timeout);
            due = Now + Interval;
            if (next.IsHandingOver == before.IsHandingOver)
                continue;
            _traffic?.Drain(next.IsHandingOver);
            if (next.IsHandingOver)
                LogHandover(
                    _log,
                    _address,
                    next.Reachability.Unreachable.ContainsKey(next.Self.Name) ? "Unreachable" : $"{health}"
                );
        }
    }

    VipElection Probe(
        VipElection election,
        VipHealth health,
        VipProber prober,
        AnnouncementListener announcements,
        VipConflicts conflicts
    )
    {
        try
        {
            prober.Step(_channel.ProbeTargets(election), () => Now);
            var isAlone = _hasLink && election.Peers.IsEmpty && _channel.KnownPeers > 0;
            foreach (var sender in announcements.Receive(isAlone ? _interface : null))
                election = election.HearAnnouncement(sender, Now);
            conflicts.Step(election.Self.Holds && _hasLink ? _interface : null, Now);
        }
        catch (Exception failure) when (failure is SocketException or IOException)
        {
            // Not a reason to give the address up: this may be the last server.
            if (Now >= _quietUntil)
                LogProbeFailure(_log, _address, failure.Message);
            _quietUntil = Now + (RetryInterval * 3);
        }

        // A daemon that restarts refuses connections, and has its grace period for that.
        var ports = health > VipHealth.NoApi ? _ports : _ports with { Api = 0 };
        return election with { Self = election.Self with { Ports = ports, Probes = prober.Results } };
    }

    bool TryExit(VipExit exit)
    {
        if (exit == VipExit.AwaitSuccessor && _election.Self.Holds)
            Publish(_election.Grace);
        else if (exit == VipExit.HandOver && !MayStop(_election))
            return false;
        else if (exit != VipExit.Replaced)
        {
            _election = _election.Step(new(VipHealth.Unable, 0), Now);
            Publish(_election.Timeout);
        }

        return true;
    }

    void Observe()
    {
        if (Now - _failure?.At > RetryInterval * 3) // the retry has not failed
            _failure = null;
        try
        {
            using NetlinkSocket socket = new();
            Links links = new(socket);
            _interface = links.IndexAt(_own);
            _hasLink = _interface is { } index && links.HasCarrier(index);
            _channel.ReloadServers();
        }
        catch (IOException failure)
        {
            Fail(failure);
        }
    }

    void Publish(TimeSpan validFor)
    {
        try
        {
            if (_election.Self.Holds || !_announced.IsEmpty)
                _announced.Hold(_election.Self.Holds ? [_address] : [], validFor);
        }
        catch (Exception failure) when (failure is IOException or SocketException)
        {
            // Expected without a link, and retried with the next heartbeat.
            Observe();
            if (_hasLink)
                Fail(failure);
        }

        _channel.Send(_election, validFor);
    }

    void Fail(Exception failure)
    {
        if (_failure?.Value != failure.Message)
            LogFailure(_log, _address, failure.Message);
        _failure = new(failure.Message, Now);
    }

    [LoggerMessage(
        7900,
        LogLevel.Information,
        "Handing the virtual IP {Address} over to a better server; this one's state is {Health}"
    )]
    private static partial void LogHandover(ILogger log, IPAddress address, string health);

    [LoggerMessage(7901, LogLevel.Error, "Failed to hold the virtual IP {Address}; will retry: {Problem}")]
    private static partial void LogFailure(ILogger log, IPAddress address, string problem);

    [LoggerMessage(
        7903,
        LogLevel.Warning,
        "Failed to probe the other servers of the virtual IP {Address}; will retry: {Problem}"
    )]
    private static partial void LogProbeFailure(ILogger log, IPAddress address, string problem);

    sealed record Timed<T>(T Value, TimeSpan At);
}
