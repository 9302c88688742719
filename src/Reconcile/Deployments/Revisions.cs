using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Reconcile.Deployments;

/// <summary>A deployment's ReplicaSets by the part that they play.</summary>
/// <param name="Newest">The one of the template that is asked for; null until it is made.</param>
/// <param name="Target">The one whose pods there should be: the newest, or the last complete one when the newest has failed.</param>
/// <param name="Others">All but the target.</param>
/// <param name="Number">The revision of the newest one.</param>
/// <param name="Begins">True when the newest is not yet known as such, so that its rollout begins now.</param>
/// <param name="Failure">Why the newest has failed, or null.</param>
sealed record Revisions(ReplicaSet? Newest, ReplicaSet? Target, IReadOnlyList<ReplicaSet> Others, long Number, bool Begins, string? Failure)
{
    /// <summary>Restarts of a container that is still not ready, by which its pod counts as one that will never be: more than a minute of trying.</summary>
    const int CrashRestarts = 3;

    public bool IsRolledBack => Newest is not null && Target != Newest;

    /// <summary>What would take the place of a newest one that is yet to prove itself; null when it has, or nothing would.</summary>
    public ReplicaSet? Fallback => Newest is not null && IsProven(Newest) ? null : Others.Where(IsProven).MaxBy(RolloutAnnotations.RevisionOf);

    /// <summary>Whether a revision has had all its pods available once. That it had none to have proves nothing.</summary>
    public static bool IsProven(ReplicaSet set) => set.Metadata.Annotations.ContainsKey(RolloutAnnotations.Completed);

    /// <summary>Whether the newest was complete, and no rollout has begun since: a pause is none. What happens to its pods later is no failure of it.</summary>
    public static bool IsSettled(Deployment deployment, ReplicaSet newest, IEnumerable<ReplicaSet> sets) => IsProven(newest) && deployment.Status.Conditions.Find(DeploymentConditions.Progressing)?.Reason switch
    {
        DeploymentConditions.Complete => true,
        DeploymentConditions.Paused => sets.All(set => set == newest || set.Spec.Replicas == 0),
        _ => false,
    };

    public static Revisions Of(ClusterState state, Deployment deployment, IReadOnlyList<ReplicaSet> sets, string hash, DateTimeOffset now)
    {
        var newest = sets.FirstOrDefault(set => TemplateHash.On(set) == hash);
        var highest = sets.Select(RolloutAnnotations.RevisionOf).DefaultIfEmpty(0).Max();
        if (newest is null) return new Revisions(null, null, sets, highest + 1, Begins: true, null);
        var begins = RolloutAnnotations.RevisionOf(newest) < highest;
        var failure = begins || IsSettled(deployment, newest, sets) ? null : newest.Metadata.Annotations.GetValueOrDefault(RolloutAnnotations.Failed) ?? FailureOf(state, deployment, newest, now);
        var proven = sets.Where(set => set != newest && IsProven(set)).MaxBy(RolloutAnnotations.RevisionOf);
        var target = failure is not null && proven is not null && RolloutAnnotations.RollsBack(deployment) && !deployment.Spec.Paused ? proven : newest;
        return new Revisions(newest, target, [.. sets.Where(set => set != target)], begins ? highest + 1 : RolloutAnnotations.RevisionOf(newest), begins, failure);
    }

    static string? FailureOf(ClusterState state, Deployment deployment, ReplicaSet newest, DateTimeOffset now)
    {
        if (deployment.Spec.Paused || deployment.Status.Conditions.Find(DeploymentConditions.Progressing)?.Reason is null) return null;
        if (DeploymentObservation.DeadlineOf(deployment) is { } deadline && deadline <= now) return DeploymentConditions.DeadlineExceeded;
        return state.ControlledBy<Pod>(Pod.KindName, newest).Any(pod => Crashes(pod) || IsFailedTask(pod)) ? DeploymentConditions.PodsCrash : null;
    }

    // Swarm takes the first task that ends during an update for its failure.
    static bool IsFailedTask(Pod pod) => DockerRestart.Of(pod) is { KeepsFiles: false } && !pod.IsBeingDeleted() && !pod.IsStoppedOnPurpose()
        && pod.Status.ContainerStatuses.Any(each => !each.Ready && (each.State.Terminated ?? each.LastState.Terminated) is not null);

    static bool Crashes(Pod pod) => !pod.IsBeingDeleted() && pod.Status.InitContainerStatuses.Concat(pod.Status.ContainerStatuses)
        .Any(each => !each.Ready && each.RestartCount >= CrashRestarts && each.State.Running is null);
}
