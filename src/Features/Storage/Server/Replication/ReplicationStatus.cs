using System.Collections.Concurrent;
using Orchestrator.Contracts;
using Orchestrator.ControlPlane.Metrics;
using Orchestrator.Reconcile.Volumes.Replication;

namespace Orchestrator.Volumes.Replication;

/// <summary>What the leader knows of each standby now. Lag changes every second, so it stays out of the store.</summary>
sealed class ReplicationStatus(TimeProvider clock) : IReplicaReports
{
    readonly ConcurrentDictionary<string, StandbyProgress> _standbys = [];
    volatile IReadOnlyList<GroupStatus> _groups = [];

    /// <param name="Problem">Why nothing is sent, or no standby is built.</param>
    /// <param name="ProblemSince">A timestamp.</param>
    /// <param name="Warning">Why a promotion would not work as asked.</param>
    public sealed record GroupStatus(ReplicaGroup Group, string? Problem, long ProblemSince, string? Warning);

    public IReadOnlyList<GroupStatus> Groups => _groups;

    public StandbyProgress Of(StandbySet set) => _standbys.GetOrAdd(set.Id, _ => new(clock));

    /// <summary>Forgets all other groups and their standbys.</summary>
    public void Publish(IReadOnlyList<GroupStatus> groups)
    {
        _groups = groups;
        foreach (var id in _standbys.Keys.Except(groups.SelectMany(each => each.Group.Standbys).Select(set => set.Id)))
            _standbys.TryRemove(id, out _);
    }

    /// <summary>Empty on a server that does not lead.</summary>
    public IEnumerable<ReplicaMetrics> Report()
    {
        foreach (var (group, problem, since, warning) in _groups)
        {
            var (set, data) = (group.Promotable, group.Promotable is { } standby ? Of(standby).Data : null);
            var failure =
                problem is not null ? (problem, clock.GetElapsedTime(since))
                : group.Target is { } target ? Of(target).Failure
                : null;
            foreach (var (claim, volume) in group.Members)
                yield return new()
                {
                    Namespace = claim.Namespace,
                    Claim = claim.Name,
                    Standby = set?.For(volume)?.Name ?? "",
                    Node = set?.Node ?? "",
                    DataUnixMilliseconds = data?.Time.ToUnixTimeMilliseconds() ?? 0,
                    LagMilliseconds = (long)(data?.Lag.TotalMilliseconds ?? 0),
                    Error = failure?.Item1 ?? "",
                    FailingMilliseconds = (long)(failure?.Item2.TotalMilliseconds ?? 0),
                    Warning = warning ?? "",
                };
        }
    }
}
