using System.Globalization;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Values;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Reconcile;

/// <summary>
/// Before a workload creates anything, it adopts the orphans that its selector matches. A StatefulSet that was deleted
/// with <c>--cascade=orphan</c> and created again so gets its pods back. Workloads of <c>orch apply</c> adopt nothing,
/// as released.
/// </summary>
static class Adoption
{
    /// <summary>The adoption if there is one to make, and otherwise the owner's plan.</summary>
    public static Plan AfterAdoption(this Plan plan, ClusterState state, Resource owner, DateTimeOffset now)
    {
        if (owner.Metadata.Behavior != WorkloadBehavior.Kubernetes || !plan.Operations.Any(each => each is Create))
            return plan;
        var adoption = PlanBatch.Combine(Orphans(state, owner).Select(each => Adopt(owner, each)), now);
        return adoption.IsEmpty
            ? plan
            : adoption with
            {
                Operations = [new Expect(owner.Key, owner.Metadata.Revision()), .. adoption.Operations],
            };
    }

    static IEnumerable<Resource> Orphans(ClusterState state, Resource owner)
    {
        return owner switch
        {
            Deployment deployment => Matching(ReplicaSet.KindName, deployment.Spec.Selector),
            ReplicaSet set => Matching(Pod.KindName, set.Spec.Selector).Where(pod => !((Pod)pod).IsTerminal()),
            DaemonSet set => Matching(ControllerRevision.KindName, set.Spec.Selector)
                .Concat(Matching(Pod.KindName, set.Spec.Selector)),
            StatefulSet set => Matching(ControllerRevision.KindName, set.Spec.Selector)
                .Concat(Matching(Pod.KindName, set.Spec.Selector).Where(pod => IsMemberName(set, pod.Name))),
            _ => [],
        };

        IEnumerable<Resource> Matching(string kind, LabelSelector selector) =>
            state
                .In<Resource>(kind, owner.Namespace)
                .Where(each => each.Metadata.Controller() is null && each.Metadata.DeletionTimestamp is null)
                .Where(each => !selector.IsEmpty && selector.Matches(each.Metadata.Labels));
    }

    static bool IsMemberName(StatefulSet set, string pod) =>
        pod.StartsWith($"{set.Name}-", StringComparison.Ordinal)
        && int.TryParse(pod.AsSpan(set.Name.Length + 1), NumberStyles.None, CultureInfo.InvariantCulture, out _);

    static Plan Adopt(Resource owner, Resource orphan)
    {
        var others = orphan.Metadata.OwnerReferences.Where(each => each.Uid != owner.Metadata.Uid);
        return new([new Update(orphan.WithOwners(others.Append(Owners.ReferenceTo(owner))))], $"adopts {orphan.Key}");
    }
}
