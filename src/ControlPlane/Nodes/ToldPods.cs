using Orchestrator.Contracts;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;

namespace Orchestrator.ControlPlane.Nodes;

/// <summary>What an agent has been told of its pods in this session, so that it is told of nothing twice. What it reports itself is no news to it.</summary>
sealed class ToldPods
{
    Dictionary<string, Pod>? _told;

    /// <summary>What is to be told now; null for nothing.</summary>
    public Contracts.Pods? Next(long revision, IReadOnlyCollection<Pod> placed)
    {
        var before = _told;
        var now = placed.ToDictionary(pod => pod.Metadata.Uid!, StringComparer.Ordinal); // stored ones have one
        var news = before is null ? [.. placed] : placed.Where(pod => !before.TryGetValue(pod.Metadata.Uid!, out var was) || !IsSame(was, pod)).ToList();
        List<string> removed = before is null ? [] : [.. before.Keys.Where(uid => !now.ContainsKey(uid))];
        _told = now;
        if (before is not null && news.Count == 0 && removed.Count == 0) return null;
        var onlyChanges = before is not null;
        var pods = new Contracts.Pods { Revision = revision, ChangesOnly = onlyChanges };
        pods.Pods_.AddRange((onlyChanges ? news : placed).Select(pod => pod.ToMessage()));
        if (onlyChanges) pods.Removed.AddRange(removed);
        return pods;
    }

    /// <summary>Whether the agent of a node is to hear of a change: most that come to its pods are its own reports.</summary>
    public static bool IsNews(string node, Change change)
    {
        var (was, now) = (On(node, change.Before), On(node, change.After));
        return was is null ? now is not null : now is null || !IsSame(was, now);
    }

    /// <summary>A pod that only its finalizers keep is gone for its agent, which would otherwise stop and report it again after each restart.</summary>
    public static bool IsOn(string node, Pod pod) => pod.Spec.NodeName == node && !pod.AwaitsFinalizers();

    static Pod? On(string node, Resource? resource) => resource is Pod pod && IsOn(node, pod) ? pod : null;

    /// <summary>
    /// Spec and metadata, and of the status what others write for the agent to act on. Objects are never changed, so
    /// that one and the same says the same.
    /// </summary>
    static bool IsSame(Pod was, Pod pod) => ReferenceEquals(was, pod)
        || (ReferenceEquals(was.Spec, pod.Spec)
            && was.Status.Conditions.Find(PodConditions.PodScheduled) == pod.Status.Conditions.Find(PodConditions.PodScheduled)
            && (was.IsTerminal() || !IsEndedEarly(pod))
            && pod.Spec.ReadinessGates.All(gate =>
                was.Status.Conditions.IsTrue(gate.ConditionType) == pod.Status.Conditions.IsTrue(gate.ConditionType))
            && IsSame(was.Metadata.Unversioned(), pod.Metadata.Unversioned()));

    /// <summary>A terminal phase beside containers that have not ended, as when a client writes it.</summary>
    static bool IsEndedEarly(Pod pod) => pod.IsTerminal()
        && (
            pod.Status.ContainerStatuses.Count == 0
            || pod.Status.ContainerStatuses.Any(each => each.State.Terminated is null)
        );

    // A new status leaves the parts of the metadata the very same objects, which costs less to see.
    static bool IsSame(ObjectMeta was, ObjectMeta now) => was == now || ModelJson.Same(was, now);
}
