using Orchestrator.Model.Meta;
using Orchestrator.Testing.Kubernetes;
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
        Assert.EndsWith(
            "needs 3 healthy pods and has 3 currently",
            responses.First(each => each.Code == 429).Body.At("details.causes.0.message"),
            StringComparison.Ordinal
        );
        Assert.Single(server.Store.Current.All<Resource>("Pod"), pod => pod.Metadata.DeletionTimestamp is not null);
        Assert.Equal(
            (409, "Conflict"),
            (await server.Api.SendAsync("POST", $"{Pods}/a/binding", Binding("a"))).Failure
        );
    }

    [Fact]
    public async Task A_pod_that_a_custom_owner_lacks_counts_against_the_budget()
    {
        await using var server = await TestApiServer.StartAsync();
        await server.Api.PostAsync("/api/v1/nodes", """{"metadata":{"name":"n1"}}""");
        await server.Api.PostAsync(
            "/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
            """
            {"metadata":{"name":"herds.a.example"},"spec":{"group":"a.example","scope":"Namespaced","names":{"kind":"Herd","plural":"herds"},
             "versions":[{"name":"v1","served":true,"storage":true,
              "subresources":{"scale":{"specReplicasPath":".spec.size","statusReplicasPath":".status.size"}},
              "schema":{"openAPIV3Schema":{"type":"object","x-kubernetes-preserve-unknown-fields":true}}}]}}
            """
        );
        const string Herds = "/apis/a.example/v1/namespaces/default/herds";
        var herd = await server.Api.PostAsync(
            Herds,
            """{"apiVersion":"a.example/v1","kind":"Herd","metadata":{"name":"db"},"spec":{"size":2}}"""
        );
        await server.Api.PostAsync(
            "/apis/policy/v1/namespaces/default/poddisruptionbudgets",
            """{"metadata":{"name":"web"},"spec":{"maxUnavailable":1,"selector":{"matchLabels":{"app":"web"}}}}"""
        );
        var owner =
            $$"""{"apiVersion":"a.example/v1","kind":"Herd","name":"db","uid":"{{herd["metadata"]?["uid"]}}","controller":true}""";
        await server.Api.PostAsync(Pods, Pod("a"));
        await server.Api.PostAsync($"{Pods}/a/binding", Binding("a"));
        await server.Api.PatchAsync($"{Pods}/a", $$$"""{"metadata":{"ownerReferences":[{{{owner}}}]}}""");
        await server.Api.PatchAsync(
            $"{Pods}/a/status",
            """{"status":{"phase":"Running","conditions":[{"type":"Ready","status":"True"}]}}"""
        );

        Assert.Equal(429, await EvictAsync());
        await server.Api.PatchAsync($"{Herds}/db", """{"spec":{"size":1}}""");
        Assert.Equal(201, await EvictAsync());

        async Task<int> EvictAsync() =>
            (await server.Api.SendAsync("POST", $"{Pods}/a/eviction", """{"metadata":{"name":"a"}}""")).Code;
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
