using System.Text;
using Orchestrator.Model;
using Orchestrator.Model.Autoscaling;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Autoscaling;

namespace Orchestrator.Reconcile.Tests.Autoscaling;

public sealed class CustomTargetTests
{
    const string Subresource = """
        {"scale": {"specReplicasPath": ".spec.workers.count", "labelSelectorPath": ".status.selector"}}
        """;

    [Fact]
    public void A_custom_resource_is_scaled_at_the_path_of_its_CRD_and_keeps_its_other_fields()
    {
        var plan = Decide(Subresource, replicas: 9);

        var scaled = Assert.IsType<Unstructured>(plan.Operations.OfType<Update>().Single().Resource);
        Assert.Equal("""{"size":"large","workers":{"count":3}}""", scaled.Field("spec")?.GetRawText());
    }

    [Theory]
    [InlineData("{}", "FailedGetScale")]
    [InlineData("""{"scale": {"specReplicasPath": ".metadata.generation"}}""", "FailedGetScale")]
    [InlineData("""{"scale": {"specReplicasPath": ".spec.workers.count"}}""", "InvalidSelector")]
    [InlineData(Subresource, "FailedGetMetric")]
    public void One_that_can_not_be_scaled_says_why(string subresources, string reason)
    {
        var status = Assert.IsType<UpdateStatus>(Assert.Single(Decide(subresources, replicas: 2).Operations));

        Assert.Contains(((HorizontalPodAutoscaler)status.Resource).Status.Conditions, each => each.Reason == reason);
    }

    static Plan Decide(string subresources, int replicas)
    {
        // Named like a built-in kind, which must not be taken for it.
        var state = ClusterState
            .Empty.With(
                Read(
                    $$"""
                    {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
                     "metadata": {"name": "deployments.example.com"},
                     "spec": {"group": "example.com", "names": {"kind": "Deployment"},
                              "versions": [{"name": "v2"}, {"name": "v1", "subresources": {{subresources}} }] } }
                    """
                )
            )
            .With(
                Read(
                    $$"""
                    {"apiVersion": "example.com/v1", "kind": "Deployment",
                     "metadata": {"name": "web", "namespace": "default"},
                     "spec": {"size": "large", "workers": {"count": {{replicas}} } }, "status": {"selector": "app=web"} }
                    """
                )
            );
        var autoscaler = (HorizontalPodAutoscaler)Read(
            """
            {"apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler",
             "metadata": {"name": "web", "namespace": "default"},
             "spec": {"maxReplicas": 3,
                      "scaleTargetRef": {"apiVersion": "example.com/v1", "kind": "Deployment", "name": "web"} } }
            """
        );
        Usage usage = new() { Pods = new Dictionary<string, IReadOnlyDictionary<string, ContainerUsage>>() };
        return Autoscaler.Decide(state, autoscaler, usage, AutoscalerMemory.Empty, DateTimeOffset.UnixEpoch).Plan;
    }

    static Resource Read(string json) => ModelJson.DecodeResource(Encoding.UTF8.GetBytes(json));
}
