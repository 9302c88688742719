using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Nodes;

/// <summary>
/// A machine that joins under the name of a lost one. It takes over the name's pods, but for those that must run at most once: they may still run where they were, until their fence has fallen. So
/// they are given up as those of any lost node, and the newcomer's first session waits until the cluster has forgotten them.
/// </summary>
public static class Succession
{
    /// <summary>Nobody is there to use the pods' own grace, which may be hours: what counts is that their fence has fallen. Never none, with which they would be forgotten at once.</summary>
    const long MostGraceSeconds = 30;

    /// <summary>What goes with the newcomer's membership. It is refused when the one before is back at this moment.</summary>
    public static IEnumerable<Operation> Begin(ClusterState state, string name) =>
    [
        new Expect(KeyOf(name), state.Find(KeyOf(name))?.Metadata.Revision() ?? 0),
        .. AtMostOnce(state, name).Where(pod => !pod.IsTerminal()).Select(pod => new Delete(pod.Key, pod.Metadata.Uid, Math.Clamp(pod.Spec.GraceSeconds(), 1, MostGraceSeconds))),
    ];

    /// <summary>The pods that a machine has to wait for before its session begins.</summary>
    /// <param name="joined">The last revision before it took the name over; 0 when it is the first to have it.</param>
    public static IReadOnlyList<Pod> Awaited(ClusterState state, string name, long joined)
    {
        var node = (Node?)state.Find(KeyOf(name));
        if (joined == 0 || node?.Status.SessionEpoch > joined) return []; // nobody was before it, or it has had a session since
        return [.. AtMostOnce(state, name).Where(pod => node is null || Fencing.Covers(node, pod))]; // no fence ends the others
    }

    static ResourceKey KeyOf(string name) => new(Node.KindName, "", name);

    static IEnumerable<Pod> AtMostOnce(ClusterState state, string name) =>
        state.PodsOn(name).Where(pod => Fencing.RunsAtMostOnce(pod) && !pod.AwaitsFinalizers());
}
