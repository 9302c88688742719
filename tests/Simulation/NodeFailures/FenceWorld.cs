using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Reconcile.Nodes;

namespace Orchestrator.Simulation.NodeFailures;

/// <summary>
/// Three servers and a node with one fenced pod, each with a clock of its own. The servers' leases and the leader's
/// count are the product's. Messages, elections and the agent are modelled by the rules of docs/design/timing.md.
/// </summary>
sealed class FenceWorld
{
    public const int Agent = 3;

    const string Name = "n1";

    static readonly TimeSpan Step = TimeSpan.FromMilliseconds(50);

    readonly ClusterTiming _timing;
    readonly Machine[] _machines;
    readonly LeaseTable[] _tables;

    // The log.
    long _epoch = 1;
    bool _isSilent;

    // The control plane.
    int? _leader = 0;
    TimeSpan _leaderless;
    TimeSpan _leadsSince;
    Revocation? _revocation;
    readonly (TimeSpan At, bool IsSilent)?[] _quorumReads = new (TimeSpan, bool)?[3];

    // The agent, by its own clock.
    int _server;
    bool _hasSession = true;
    TimeSpan _nextHeartbeat;
    TimeSpan _heard;
    TimeSpan _acknowledged;

    /// <param name="rates">Of the clocks of the three servers and the agent.</param>
    public FenceWorld(ClusterTiming timing, IEnumerable<double> rates, int server)
    {
        (_timing, _server) = (timing, server);
        _machines = [.. rates.Select(rate => new Machine(rate))];
        _tables = [.. Enumerable.Range(0, 3).Select(each => new LeaseTable($"s{each}", timing))];
    }

    /// <summary>For how long after the lease the leader waits.</summary>
    public required TimeSpan Promise { get; init; }

    /// <summary>How long a majority takes to replace a leader.</summary>
    public TimeSpan Election { get; set; } = ClusterTiming.Default.MaxElectionTimeout;

    public TimeSpan Now { get; private set; }

    public TimeSpan? SilentAt { get; private set; }

    public TimeSpan? SignalledAt { get; private set; }

    public TimeSpan? KilledAt { get; private set; }

    public TimeSpan? ReplacedAt { get; private set; }

    public void Pause(int machine, TimeSpan length) => _machines[machine].PausedUntil = Now + length;

    /// <summary>Those on the same side still reach each other.</summary>
    public void Cut(int machine, TimeSpan length) => _machines[machine].CutUntil = Now + length;

    public void Run(TimeSpan length)
    {
        for (var end = Now + length; Now < end && ReplacedAt is null; Now += Step)
        {
            foreach (var machine in _machines)
                machine.Advance(Now);
            Elect();
            RunAgent();
            if (Now.Ticks % ClusterTiming.Tick.Ticks == 0)
                RunServers();
        }
    }

    bool Runs(int machine) => _machines[machine].PausedUntil <= Now;

    bool Reaches(int one, int other) =>
        Runs(one) && Runs(other) && (_machines[one].CutUntil > Now) == (_machines[other].CutUntil > Now);

    bool HasMajority(int server) => Enumerable.Range(0, 3).Count(other => Reaches(server, other)) >= 2;

    bool HasQuorum(int server) => _leader is { } leader && HasMajority(leader) && Reaches(server, leader);

    void Elect()
    {
        if (_leader is { } leader && HasMajority(leader))
        {
            _leaderless = TimeSpan.Zero;
            return;
        }

        var electable = Enumerable.Range(0, 3).Where(HasMajority).ToList();
        if (electable.Count == 0)
            (_leader, _leaderless) = (null, TimeSpan.Zero);
        else if ((_leaderless += Step) >= Election)
            (_leader, _revocation, _leadsSince) = (electable[0], null, _machines[electable[0]].Clock);
    }

    void RunAgent()
    {
        // The shim is no part of the agent, and kills also while that hangs.
        var now = _machines[Agent].Clock;
        var fence = _acknowledged + _timing.NodeLease + ClusterTiming.FenceDelay;
        if (now >= fence)
            SignalledAt ??= Now;
        if (now >= fence + ClusterTiming.FenceStopGrace)
            KilledAt ??= Now;
        if (!Runs(Agent))
            return;
        if (now - _heard > _timing.SessionSilence)
            (_server, _hasSession, _heard) = ((_server + 1) % 3, false, now);
        if (!Reaches(Agent, _server))
            return;
        if (!_hasSession && HasQuorum(_server))
            (_epoch, _hasSession, _heard, _nextHeartbeat) = (_epoch + 1, true, now, now);
        if (!_hasSession || now < _nextHeartbeat)
            return;

        _nextHeartbeat = now + ClusterTiming.NodeHeartbeat;
        _tables[_server].Renew(Name, _epoch, _machines[_server].Awake);
        if (
            _quorumReads[_server] is { IsSilent: false } read
            && _machines[_server].Clock - read.At < ClusterTiming.QuorumValidity
        )
            _heard = _acknowledged = now;
    }

    void RunServers()
    {
        foreach (var server in Enumerable.Range(0, 3).Where(Runs))
        {
            _tables[server].Prune(_ => _epoch, isLeader: server == _leader);
            if (_leader is not { } leader || !HasQuorum(server))
                continue;
            _quorumReads[server] = (_machines[server].Clock, _isSilent);
            if (server != leader)
                _tables[leader]
                    .Receive($"s{server}", _tables[server].Report(_machines[server].Awake), _machines[leader].Awake);
        }

        if (_leader is { } leading && HasQuorum(leading))
            Judge(_tables[leading], _machines[leading]);
    }

    void Judge(LeaseTable table, Machine leader)
    {
        var lease = table.Observe(Name, _epoch, leader.Awake);
        if (lease.Expired && leader.Clock - _leadsSince < _timing.NodeLease)
            return;
        Condition ready = new()
        {
            Type = NodeConditions.Ready,
            Status = _isSilent ? ConditionStatus.Unknown : ConditionStatus.True,
        };
        Node node = new()
        {
            Metadata = new() { Name = Name },
            Status = new() { Conditions = [ready] },
        };
        _revocation = Revocation.After(_revocation, node, leader.Clock);
        if (
            lease.Expired
            && _revocation?.Over(_timing.NodeLease, ClusterTiming.QuorumValidity, leader.Clock) >= Promise
        )
            ReplacedAt = Now;
        _isSilent = lease.Expired || (_isSilent && lease.Epoch != _epoch);
        if (_isSilent)
            SilentAt ??= Now;
    }

    sealed class Machine(double rate)
    {
        public TimeSpan PausedUntil { get; set; }

        public TimeSpan CutUntil { get; set; }

        public TimeSpan Clock { get; private set; }

        /// <summary>Stands during a pause.</summary>
        public TimeSpan Awake { get; private set; }

        public void Advance(TimeSpan now)
        {
            Clock += Step * rate;
            if (PausedUntil <= now)
                Awake += Step * rate;
        }
    }
}
