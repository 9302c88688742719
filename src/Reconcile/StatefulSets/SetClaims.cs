using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Reconcile.StatefulSets;

/// <summary>The claims that the pods of a StatefulSet have of their own: made with them, and kept or deleted as the set's policy says. Source: KEP-1847.</summary>
sealed class SetClaims(ClusterState state, StatefulSet set)
{
    public static string NameOf(ClaimTemplate template, string pod) => $"{template.Metadata.Name}-{pod}";

    /// <summary>Makes those that a pod lacks. They are found by the labels of the set's selector.</summary>
    public IEnumerable<Operation> Missing(string pod, Ids ids) =>
        from template in set.Spec.VolumeClaimTemplates
        where Find(template, pod) is null
        select new Create(VolumeChoice.WithDefaultClass(state, new PersistentVolumeClaim
        {
            Metadata = template.Metadata with { Name = NameOf(template, pod), Namespace = set.Namespace, Uid = ids.Uid(), Labels = LabelsOf(template), OwnerReferences = Owner, ManagedFields = [] },
            Spec = template.Spec,
        }).Unbound());

    /// <summary>Whether a pod would get a claim that is about to go with an earlier set of this name, and lose what it writes there.</summary>
    public bool AreCondemned(string pod) => Of(pod).Any(claim => claim.Metadata.OwnerReferences is [{ Kind: StatefulSet.KindName } owner] && owner.Name == set.Name && !IsOwn(owner));

    /// <summary>Deletes those of a pod that is one too many, if the policy says so. The pod keeps them until it has ended.</summary>
    public IEnumerable<Operation> ScaledAway(string pod) => set.Spec.PersistentVolumeClaimRetentionPolicy?.WhenScaled == ClaimRetention.Delete
        ? Of(pod).Where(claim => !claim.IsBeingDeleted() && claim.Metadata.OwnerReferences.All(IsOwn)).Select(claim => new Delete(claim.Key, claim.Metadata.Uid))
        : [];

    /// <summary>Follows a change of <c>whenDeleted</c>: the claims of these pods come to belong to the set, or all that do are let go, also those of pods that are long gone.</summary>
    public IEnumerable<Operation> Ownership(IEnumerable<string> pods) => Owner.Count > 0
        ? from claim in pods.SelectMany(Of)
          where claim.Metadata.OwnerReferences.Count == 0 && !claim.IsBeingDeleted()
          select OwnedBy(claim, Owner)
        : from claim in state.OwnedBy<PersistentVolumeClaim>(PersistentVolumeClaim.KindName, set.Metadata.Uid ?? "")
          where claim.Namespace == set.Namespace
          select OwnedBy(claim, [.. claim.Metadata.OwnerReferences.Where(owner => !IsOwn(owner))]);

    // Not as their controller: a claim stays the user's, to be brought back by a rollback.
    IReadOnlyList<OwnerReference> Owner => set.Spec.PersistentVolumeClaimRetentionPolicy?.WhenDeleted == ClaimRetention.Delete ? [Owners.ReferenceTo(set) with { Controller = null }] : [];

    bool IsOwn(OwnerReference owner) => owner.Uid == set.Metadata.Uid;

    static Update OwnedBy(PersistentVolumeClaim claim, IReadOnlyList<OwnerReference> owners) => new(claim with { Metadata = claim.Metadata with { OwnerReferences = owners } });

    IEnumerable<PersistentVolumeClaim> Of(string pod) => set.Spec.VolumeClaimTemplates.Select(template => Find(template, pod)).OfType<PersistentVolumeClaim>();

    PersistentVolumeClaim? Find(ClaimTemplate template, string pod) => state.Find<PersistentVolumeClaim>(PersistentVolumeClaim.KindName, set.Namespace, NameOf(template, pod));

    Dictionary<string, string> LabelsOf(ClaimTemplate template)
    {
        var labels = new Dictionary<string, string>(template.Metadata.Labels);
        foreach (var (name, value) in set.Spec.Selector.MatchLabels) labels[name] = value;
        return labels;
    }
}
