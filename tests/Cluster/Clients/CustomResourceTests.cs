using Orchestrator.Testing;

namespace Orchestrator.Cluster.Clients;

[Collection(OnTheSharedCluster.Name)]
public sealed class CustomResourceTests(SharedCluster shared)
{
    const string Crds = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";

    [Fact]
    public async Task Every_server_serves_a_kind_right_after_another_has_defined_it()
    {
        var cluster = shared.Cluster;
        for (var round = 0; round < Cases.Or(3, 30); round++)
        {
            using var one = await cluster.ApiClientAsync(cluster.Hosts[round % 3], "tests");
            using var other = await cluster.ApiClientAsync(cluster.Hosts[(round + 1) % 3], "tests");
            await other.GetAsync("/version"); // connects, so that no time passes between the next two
            await one.PostAsync(
                Crds,
                """
                {"metadata":{"name":"widgets.gapless.example.com"},"spec":{"group":"gapless.example.com","scope":"Cluster",
                 "names":{"kind":"Widget","plural":"widgets"},
                 "versions":[{"name":"v1","served":true,"storage":true,"schema":{"openAPIV3Schema":{"type":"object"}}}]}}
                """
            );

            // The same name each round: the last round's object must have gone with its definition.
            var created = await other.SendAsync(
                "POST",
                "/apis/gapless.example.com/v1/widgets",
                """{"metadata":{"name":"a"}}"""
            );

            Assert.Equal(201, created.Code);
            (await other.SendAsync("DELETE", $"{Crds}/widgets.gapless.example.com")).Succeeded();
            await cluster.HoldsAsync(
                async () => (await one.SendAsync("GET", "/apis/gapless.example.com")).Code == 404,
                "the kind is gone"
            );
        }
    }
}
