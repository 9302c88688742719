using Orchestrator.Model.Meta;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Reconcile.Tests.Deployments;

public sealed class WorkloadTraitsTests
{
    [Theory]
    [InlineData(false, null, true, "default of orch apply")]
    [InlineData(false, "false", false, "annotation rollout.orchestrator/auto-rollback=false")]
    [InlineData(true, null, false, "default of the Kubernetes API")]
    [InlineData(true, "true", true, "annotation rollout.orchestrator/auto-rollback=true")]
    [InlineData(
        true,
        "yes",
        false,
        "default of the Kubernetes API; annotation rollout.orchestrator/auto-rollback=yes is neither true nor false"
    )]
    public void An_annotation_overrides_the_default(bool kubernetes, string? value, bool holds, string reason)
    {
        var deployment = new Deployment
        {
            Metadata = new ObjectMeta
            {
                Behavior = kubernetes ? WorkloadBehavior.Kubernetes : null,
                Annotations = value is null
                    ? []
                    : new Dictionary<string, string> { [RolloutAnnotations.AutoRollback] = value },
            },
        };
        Assert.Contains(new WorkloadTrait("Rolls back automatically", holds, reason), WorkloadTraits.Of(deployment));
    }
}
