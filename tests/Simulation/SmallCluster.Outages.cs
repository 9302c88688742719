using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;

namespace Orchestrator.Simulation;

/// <summary>For tests that play the node monitor and the agents themselves.</summary>
sealed partial class SmallCluster
{
    /// <summary>A copy of this settled cluster, which goes on by another seed.</summary>
    public SmallCluster Fork(int otherSeed) =>
        new(otherSeed)
        {
            State = State,
            Now = Now,
            FenceSeconds = FenceSeconds,
            PreemptsAndExplains = PreemptsAndExplains,
            _requests = _requests,
        };

    /// <summary>Replaces the state, as a cluster restore does. The new leader looks at everything.</summary>
    public void Restore(ClusterState backup, long jump = Model.Storage.RestoreEpoch.Revisions)
    {
        _bindingsInFlight = [];
        State = backup with { Revision = backup.Revision + jump };
        _scheduledAt = 0;
        foreach (var work in Reconcile.Work.All(State))
            _due[work] = Now;
    }

    /// <summary>One step with the usual node monitor.</summary>
    public void Step(Action agents, int seconds = 1) => Step(Nodes, agents, seconds);

    public Node NodeNamed(string name) => State.Find<Node>(Node.KindName, "", name)!;

    /// <summary>They count as upgraded, so no reconciler needs waking.</summary>
    public void AddServers(params IEnumerable<string> names)
    {
        foreach (var name in names)
            State = State.With(
                new Model.Meta.Record
                {
                    Metadata = new() { Name = ClusterVersion.RecordPrefix + name },
                    Data = "{}",
                }
            );
    }

    /// <param name="monitor">Null while there is no leader.</param>
    public void Step(Action? monitor, Action agents, int seconds)
    {
        foreach (var act in InSomeOrder<Action>(monitor is null ? [agents] : [Controllers, monitor, Schedule, agents]))
            act();
        Now = Now.AddSeconds(seconds);
    }

    public Pod ReportStarted(Pod pod)
    {
        var started = pod with
        {
            Status = Seen(
                pod,
                new()
                {
                    Name = pod.Spec.Containers[0].Name,
                    State = Started(),
                    Ready = true,
                }
            ),
        };
        Assert.IsType<Applied>(Write(new UpdateStatus(started)));
        return started;
    }
}
