using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Reconcile.Csi;

/// <summary>Creates the claims of a pod's generic ephemeral volumes. The pod owns them, so they go with it.</summary>
public static class EphemeralClaims
{
    public static bool AreIn(Pod pod) => pod.Spec.Volumes.Any(PodClaims.IsEphemeral);

    public static Plan Reconcile(ClusterState state, Pod pod, Ids ids)
    {
        if (pod.IsBeingDeleted() || pod.IsTerminal())
            return Plan.Nothing;
        List<Operation> creates = [];
        foreach (var volume in pod.Spec.Volumes)
        {
            if (
                volume.ClaimTemplate() is { } template
                && pod.ClaimOf(volume)?.ClaimName is { } name
                && state.Find(new ResourceKey(PersistentVolumeClaim.KindName, pod.Namespace, name)) is null
            )
                creates.Add(new Create(New(state, pod, name, template, ids)));
        }

        return creates.Count == 0 ? Plan.Nothing : new Plan(creates, "gets the claims of its ephemeral volumes");
    }

    static PersistentVolumeClaim New(ClusterState state, Pod pod, string name, ClaimTemplate template, Ids ids)
    {
        var claim = new PersistentVolumeClaim
        {
            Metadata = new ObjectMeta
            {
                Name = name,
                Namespace = pod.Namespace,
                Uid = ids.Uid(),
                Labels = template.Metadata.Labels,
                Annotations = template.Metadata.Annotations,
                OwnerReferences = [Owners.ReferenceTo(pod)],
            },
            Spec = template.Spec,
        }.Unbound();

        return VolumeChoice.WithDefaultClass(state, claim);
    }
}
