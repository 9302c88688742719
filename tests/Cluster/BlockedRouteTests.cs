using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>An Ingress with an access restriction that is not enforced.</summary>
[Collection(OnTheSharedCluster.Name)]
public sealed class BlockedRouteTests(SharedCluster shared)
{
    const string Annotation = "haproxy.org/auth-type";

    TestCluster Cluster => shared.Cluster;

    [Fact]
    public async Task A_path_with_basic_auth_is_blocked_until_the_annotation_is_removed()
    {
        await Cluster.ApplyAsync(Given.Site("guarded", replicas: 1));
        await AllRespondAsync("200");

        // It is more specific than the site's own route, to which its requests must not fall through.
        var applied = (await Cluster.TryApplyAsync(Root($"{Annotation}: basic"))).Succeeded();

        Assert.Contains($"{Annotation}: asks for authentication", applied.Error, StringComparison.Ordinal);
        await AllRespondAsync("503");
        await Cluster.HoldsAsync(async () => await ReasonAsync() == "UnsupportedRestriction", "the blocked status");

        await Cluster.ApplyAsync(Root("example.com/owner: shop"));

        await AllRespondAsync("200");
        await Cluster.HoldsAsync(async () => await ReasonAsync() == "Served", "the served status");
    }

    async Task AllRespondAsync(string status)
    {
        foreach (var host in Cluster.Hosts)
        {
            await Cluster.HoldsAsync(
                async () => await Cluster.StatusOfPageAsync(host, "guarded.example") == status,
                $"{status} through {host.Name}"
            );
        }
    }

    async Task<string?> ReasonAsync()
    {
        var all = await Cluster.ListAsync("ingresses");
        var ingress = all.Single(each => (string?)each["metadata"]?["name"] == "guarded-root");
        return (string?)ingress["status"]?["conditions"]?.AsArray().FirstOrDefault()?["reason"];
    }

    static string Root(string annotation) =>
        $"""
            apiVersion: networking.k8s.io/v1
            kind: Ingress
            metadata:
              name: guarded-root
              annotations:
                {annotation}
            spec:
              rules:
                - host: guarded.example
                  http:
                    paths:
                      - path: /
                        pathType: Exact
                        backend:
                          service:
                            name: guarded
                            port:
                              number: 80
            """;
}
