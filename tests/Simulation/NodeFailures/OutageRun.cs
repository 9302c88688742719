using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Reconcile;
using Orchestrator.Reconcile.Nodes;

namespace Orchestrator.Simulation.NodeFailures;

delegate Plan NodeJudge(ClusterState state, Node node, LeaseObservation lease, DateTimeOffset now);

/// <summary>Plays an outage: who leads, whose heartbeats arrive, and what the leader's node monitor makes of it.</summary>
sealed class OutageRun
{
    static readonly TimeSpan Lease = TimeSpan.FromSeconds(3);
    static readonly TimeSpan RestartGrace = TimeSpan.FromSeconds(12);

    readonly Outage _outage;
    readonly NodeJudge _judge;
    readonly DateTimeOffset _start;
    readonly List<Machine> _machines;

    public OutageRun(SmallCluster prepared, Outage outage, int seed, NodeJudge judge, bool agentsWait)
    {
        Cluster = prepared.Fork(seed);
        Cluster.AddServers(outage.Servers);
        (_outage, _judge, _start) = (outage, judge, Cluster.Now);
        var random = new Random(seed);
        _machines =
        [
            .. Cluster
                .State.All<Node>(Node.KindName)
                .Select(node => new Machine(node.Name, new(Cluster, node.Name, agentsWait), random.Next(3))
                {
                    Heard = _start.AddSeconds(-random.Next(2)),
                }),
        ];
    }

    public SmallCluster Cluster { get; }

    public int Elapsed => (int)(Cluster.Now - _start).TotalSeconds;

    public IEnumerable<Pod> Processes => _machines.SelectMany(each => each.Agent.Processes);

    bool HasLeader =>
        Elapsed >= _outage.Seconds
        || (
            _outage.Servers is [var only]
                ? _outage.Fault == Fault.Cut || !_outage.Victims.Contains(only)
                : _outage.Victims is [var victim] && (victim != _outage.Servers[0] || Elapsed > 0)
        );

    /// <summary>Second by second around the outage's start, its end and the toleration's; in strides between them.</summary>
    public void RunUntil(int end, Action check)
    {
        while (Elapsed < end)
        {
            foreach (var machine in _machines)
                Heartbeat(machine);
            var isEventful = Array.Exists([0, 300, _outage.Seconds], moment => Elapsed - moment is >= -10 and < 30);
            Cluster.Step(HasLeader ? Monitor : null, RunAgents, isEventful ? 1 : 10);
        }

        void RunAgents()
        {
            foreach (var machine in _machines)
            {
                machine.Agent.Tick(IsConnected(machine));
            }

            check();
        }
    }

    bool IsConnected(Machine machine)
    {
        var leaderIsAlone = _outage.Servers.Intersect(_outage.Victims).Count() * 2 > _outage.Servers.Length;
        var isHit = leaderIsAlone
            ? !_outage.Servers.SequenceEqual([machine.Name])
            : _outage.Victims.Contains(machine.Name);
        return HasLeader && (!isHit || Elapsed >= _outage.Seconds + machine.ReconnectSeconds);
    }

    void Heartbeat(Machine machine)
    {
        if (!HasLeader)
            machine.Heard = Cluster.Now.AddSeconds(1); // the next leader starts with whole leases
        else if (IsConnected(machine))
            machine.Heard = Cluster.Now;
        if (
            _outage.Fault == Fault.Restarted
            && _outage.Victims.Contains(machine.Name)
            && Elapsed == _outage.Seconds + machine.ReconnectSeconds
        )
            Cluster.Join(machine.Name);
    }

    void Monitor()
    {
        var (now, monotonic) = (Cluster.Now, Cluster.Now - _start);
        string[] overdue = [.. _machines.Where(each => (now - each.Heard).TotalSeconds >= 2).Select(each => each.Name)];
        foreach (var machine in _machines)
        {
            var node = Cluster.NodeNamed(machine.Name);
            var expiredFor = now - machine.Heard - Lease;
            machine.Revocation = Revocation.After(machine.Revocation, node, monotonic);
            var lease = new LeaseObservation(node.Status.SessionEpoch, expiredFor >= TimeSpan.Zero)
            {
                Lost = machine.Revocation?.Over(Lease, TimeSpan.FromSeconds(1.5), monotonic) ?? TimeSpan.Zero,
                IsAwaited = _outage.Fault != Fault.Cut && expiredFor < RestartGrace,
                Witnessed = expiredFor,
                Overdue = overdue,
            };
            if (_judge(Cluster.State, node, lease, now) is { IsEmpty: false } plan)
                Assert.IsType<Applied>(Cluster.Write(plan.Operations));
        }
    }

    sealed record Machine(string Name, ProcessAgent Agent, int ReconnectSeconds)
    {
        public DateTimeOffset Heard { get; set; }

        public Revocation? Revocation { get; set; }
    }
}
