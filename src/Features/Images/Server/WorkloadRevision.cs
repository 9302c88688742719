using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Registry;

/// <summary>A ReplicaSet or a ControllerRevision: what a workload can be rolled back to.</summary>
sealed record WorkloadRevision(Resource Resource, long Number, PodSpec Spec)
{
    /// <summary>With the number, since a revision that is rolled out again gets a new one.</summary>
    public string Id => $"{Resource.Metadata.Uid}/{Number}";

    public static WorkloadRevision? Of(Resource? resource) =>
        resource switch
        {
            ReplicaSet set => new(set, RolloutAnnotations.RevisionOf(set), set.Spec.Template.Spec),
            ControllerRevision revision => new(revision, revision.Revision, revision.Data.Spec.Template.Spec),
            _ => null,
        };

    public static IEnumerable<WorkloadRevision> All(ClusterState state) =>
        state
            .All<Resource>(ReplicaSet.KindName)
            .Concat(state.All<Resource>(ControllerRevision.KindName))
            .Select(Of)
            .OfType<WorkloadRevision>();

    public bool Names(ImageReference image, RegistryIndex index) =>
        Spec.Images().Any(each => ImageReference.Parse(each.Name, index) == image);
}
