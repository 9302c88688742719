using Orchestrator.Model.Meta;
using static Orchestrator.ApiServer.Tests.Samples;

namespace Orchestrator.ApiServer.Tests;

public sealed class PodActionTests
{
    [Fact]
    public async Task Evictions_at_the_same_time_take_no_more_than_the_budget_allows()
    {
        await using var server = await TestApiServer.StartAsync();
        string[] names = ["a", "b", "c", "d"];
        await server.Api.PostAsync("/api/v1/nodes", """{"metadata":{"name":"n1"}}""");
        await server.Api.PostAsync(
            "/apis/policy/v1/namespaces/default/poddisruptionbudgets",
            """{"metadata":{"name":"web"},"spec":{"minAvailable":3,"selector":{"matchLabels":{"app":"web"}}}}"""
        );
        foreach (var name in names)
        {
            await server.Api.PostAsync(Pods, Pod(name));
            await server.Api.PostAsync($"{Pods}/{name}/binding", Binding(name));
            await server.Api.PatchAsync(
                $"{Pods}/{name}/status",
                """{"status":{"phase":"Running","conditions":[{"type":"Ready","status":"True"}]}}"""
            );
        }

        var responses = await Task.WhenAll(
            names.Select(name =>
                server.Api.SendAsync("POST", $"{Pods}/{name}/eviction", $$$"""{"metadata":{"name":"{{{name}}}"}}""")
            )
        );

        Assert.Equal([201, 429, 429, 429], responses.Select(each => each.Code).Order());
        Assert.Single(server.Store.Current.All<Resource>("Pod"), pod => pod.Metadata.DeletionTimestamp is not null);
        Assert.Equal(
            (409, "Conflict"),
            (await server.Api.SendAsync("POST", $"{Pods}/a/binding", Binding("a"))).Failure
        );
    }

    [Theory]
    [InlineData("Background")]
    [InlineData("Foreground")]
    public async Task An_evicted_pod_is_a_disruption_target(string propagation)
    {
        await using var server = await TestApiServer.StartAsync();
        await server.Api.PostAsync("/api/v1/nodes", """{"metadata":{"name":"n1"}}""");
        await server.Api.PostAsync(Pods, Pod("a"));
        await server.Api.PostAsync($"{Pods}/a/binding", Binding("a"));

        await server.Api.PostAsync(
            $"{Pods}/a/eviction",
            $$$"""{"metadata":{"name":"a"},"deleteOptions":{"propagationPolicy":"{{{propagation}}}"}}"""
        );

        var pod = await server.Api.GetAsync($"{Pods}/a");
        Assert.NotNull(pod["metadata"]?["deletionTimestamp"]);
        Assert.Contains(pod["status"]?["conditions"]?.AsArray() ?? [], each =>
            $"{each?["type"]} {each?["reason"]}" == "DisruptionTarget EvictionByEvictionAPI"
        );
    }

    static string Binding(string pod) => $$$"""{"metadata":{"name":"{{{pod}}}"},"target":{"name":"n1"}}""";
}
