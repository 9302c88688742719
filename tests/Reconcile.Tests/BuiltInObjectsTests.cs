using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Tests;

public sealed class BuiltInObjectsTests
{
    [Fact]
    public void What_every_cluster_has_is_created_once()
    {
        var plan = BuiltInObjects.Missing(ClusterState.Empty, new Ids(1));

        Assert.Equal(
            [
                "namespace/default",
                "namespace/kube-system",
                "namespace/kube-public",
                "namespace/kube-node-lease",
                "ingressclass.networking.k8s.io/orch",
                "storageclass/orch-sized",
                "storageclass/orch-replicated",
                "gatewayclass.gateway.networking.k8s.io/orch",
                "servicecidr.networking.k8s.io/kubernetes",
            ],
            plan.Operations.OfType<Create>().Select(each => $"{each.Resource.Key}")
        );
        Assert.True(BuiltInObjects.Missing(Given.After(ClusterState.Empty, plan), new Ids(2)).IsEmpty);
    }
}
