using System.Text.Json.Nodes;
using Orchestrator.Testing;
using Orchestrator.Testing.Kubernetes;

namespace Orchestrator.ApiServer.Tests;

/// <summary>Tables and metadata, of a kind whose cells are read from records and of one whose cells are read from JSON.</summary>
public sealed class ObjectViewTests
{
    const string Table = "application/json;as=Table;g=meta.k8s.io;v=v1";
    const string Metadata = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1";

    [Fact]
    public async Task Every_view_has_the_metadata_of_the_whole_object()
    {
        await using var server = await TestApiServer.StartAsync();
        foreach (var (collection, whole) in await CreateAsync(server.Api))
        {
            var partial = (await server.Api.SendAsync("GET", collection, accept: Metadata)).Succeeded();

            Assert.NotNull(whole.At("metadata.managedFields"));
            AssertSame(whole["metadata"], partial["items"]?[0]?["metadata"]);
            AssertSame(partial["items"]?[0], await RowObjectAsync(server.Api, collection));
            AssertSame(partial["items"]?[0], await RowObjectAsync(server.Api, $"{collection}/web"));
            AssertSame(whole, await RowObjectAsync(server.Api, $"{collection}?includeObject=Object"));
            Assert.Null(await RowObjectAsync(server.Api, $"{collection}?includeObject=None"));
        }
    }

    [Fact]
    public async Task Metadata_alone_is_derived_and_hidden_as_in_the_whole_object()
    {
        const string Sets = "/apis/apps/v1/namespaces/default/statefulsets";
        await using var server = await TestApiServer.StartAsync();
        await server.Api.PostAsync(
            Sets,
            Samples.Deployment("db").Replace("Deployment", "StatefulSet", StringComparison.Ordinal)
        );
        await server.OrchApplyAsync(
            """{"apiVersion":"v1","kind":"Namespace","metadata":{"name":"shop"}}""",
            """
            {"apiVersion":"batch/v1","kind":"Job","metadata":{"name":"once","namespace":"default"},
             "spec":{"template":{"spec":{"restartPolicy":"Never","containers":[{"name":"main","image":"web:1"}]}}}}
            """
        );

        foreach (
            var path in (string[])
                [$"{Sets}/db", "/api/v1/namespaces/shop", "/apis/batch/v1/namespaces/default/jobs/once"]
        )
        {
            var partial = (await server.Api.SendAsync("GET", path, accept: Metadata)).Succeeded();
            AssertSame((await server.Api.GetAsync(path))["metadata"], partial["metadata"]);
        }
    }

    [CondaFact("kubectl")]
    public async Task Kubectl_get_receives_annotations_and_managed_fields_only_when_it_can_use_them()
    {
        await using var server = await TestApiServer.StartAsync();
        await CreateAsync(server.Api);

        // At this verbosity, kubectl logs the responses.
        var table = (
            await server.KubectlAsync("get", "pods,deployments", "-A", "--show-labels", "--no-headers", "-v=10")
        ).Succeeded();
        var sorted = (
            await server.KubectlAsync("get", "pods", "--sort-by=.metadata.annotations.note", "-v=10")
        ).Succeeded();

        Assert.Equal(2, table.Lines.Count);
        Assert.All(table.Lines, line => Assert.Matches("^default .*/web .*tier=front$", line));
        Assert.Contains("PartialObjectMetadata", table.Error, StringComparison.Ordinal);
        Assert.DoesNotMatch("unprinted|managedFields", table.Error);
        Assert.Contains("unprinted", sorted.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_OpenAPI_document_may_be_cached_under_its_own_hash_only()
    {
        await using var server = await TestApiServer.StartAsync();
        var url = (await server.Api.GetAsync("/openapi/v3")).At("paths.api/v1.serverRelativeURL");

        using var current = await server.Api.Http.GetAsync(url);
        using var outdated = await server.Api.Http.GetAsync($"{url}0");

        Assert.Equal(TimeSpan.FromDays(365), current.Headers.CacheControl?.MaxAge);
        Assert.True(outdated.EnsureSuccessStatusCode().Headers.CacheControl?.NoCache);
    }

    static async Task<(string Collection, JsonObject Whole)[]> CreateAsync(ApiClient api)
    {
        const string Patch = """{"metadata":{"labels":{"tier":"front"},"annotations":{"note":"unprinted"}}}""";
        await api.PostAsync(Samples.Pods, Samples.Pod("web"));
        await api.PostAsync(Samples.Deployments, Samples.Deployment("web"));
        return
        [
            (Samples.Pods, await api.PatchAsync($"{Samples.Pods}/web", Patch)),
            (Samples.Deployments, await api.PatchAsync($"{Samples.Deployments}/web", Patch)),
        ];
    }

    static async Task<JsonNode?> RowObjectAsync(ApiClient api, string path) =>
        Assert
            .Single((await api.SendAsync("GET", path, accept: Table)).Succeeded()["rows"]?.AsArray() ?? [])
            ?["object"];

    static void AssertSame(JsonNode? expected, JsonNode? actual) =>
        Assert.True(JsonNode.DeepEquals(expected, actual), $"expected {expected}, got {actual}");
}
