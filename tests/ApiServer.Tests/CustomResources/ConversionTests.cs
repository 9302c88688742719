using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Orchestrator.ApiServer.Tests.Hooks;
using Orchestrator.Model.Meta;
using Orchestrator.Testing;
using Orchestrator.Testing.Kubernetes;
using static Orchestrator.ApiServer.Tests.CustomResources.TestCrds;

namespace Orchestrator.ApiServer.Tests.CustomResources;

[Collection(ReferenceServerUsers.Collection)]
public sealed class ConversionTests(ReferenceServer reference)
{
    const string Group = "converted.example.com",
        Old = $"/apis/{Group}/v1/namespaces/default/widgets",
        New = $"/apis/{Group}/v2/namespaces/default/widgets";

    [CondaFact(ReferenceApiServer.Program)]
    public async Task A_webhook_converts_as_it_does_for_kube_apiserver()
    {
        var real = await reference.GetAsync();
        await using var theirs = await TestWebhook.StartAsync(real.Network, serve: ConvertAsync);
        await using var ours = await TestWebhook.StartAsync(serve: ConvertAsync);
        await using var server = await TestApiServer.StartAsync();

        Assert.Equal(await TranscriptAsync(new ApiClient(real.Http), theirs), await TranscriptAsync(server.Api, ours));
    }

    [Fact]
    public async Task Objects_are_stored_in_the_storage_version_and_stay_usable_there_without_the_webhook()
    {
        await using var server = await TestApiServer.StartAsync();
        await using (var webhook = await TestWebhook.StartAsync(serve: ConvertAsync))
        {
            await server.OrchApplyAsync(Definition(webhook, "v1"), Custom($"{Group}/v2", "spec: {v2: a}"));
            await server.OrchApplyAsync(Custom($"{Group}/v2", "spec: {v2: b}"));
            Assert.Equal("""{"v1":"b"}""", Stored());
            await server.OrchApplyAsync(Definition(webhook, "v2"));
            await server.Api.PatchAsync($"{Old}/a/status", ToJson("{status: {v1: c}}"));
            Assert.Equal("""{"v2":"b"}""", Stored());
        }

        Assert.Equal("c", (await server.Api.PatchAsync($"{New}/a", ToJson("{spec: {v2: d}}"))).At("status.v2"));
        Assert.Contains("conversion webhook", (await server.Api.SendAsync("GET", Old)).Body.At("message"));
        Assert.Equal(200, (await server.Api.SendAsync("DELETE", $"{New}/a")).Code);

        string Stored() => $"{server.Store.Current.All<Unstructured>($"Widget.{Group}").Single().Field("spec")}";
    }

    static async Task<List<string>> TranscriptAsync(ApiClient api, TestWebhook webhook)
    {
        List<string> lines = [];
        await api.PostAsync(CrdPath, Definition(webhook, "v1"));
        await Eventually.HoldsAsync(async () => (await api.SendAsync("GET", New)).Code == 200, "the kind is served");
        await SendAsync("POST", New, Custom($"{Group}/v2", "spec: {v2: a}"));
        await SendAsync("POST", Old, Custom($"{Group}/v1", "spec: {v1: b}", "b"));
        using var watch = await api.WatchAsync($"{New}?watch=1&fieldSelector=spec.v2=b");
        await NextAsync();
        await SendAsync("PATCH", $"{New}/b/status", ToJson("{status: {v2: ready}}"));
        await NextAsync();
        await SendAsync("PATCH", $"{New}/b", ToJson("{spec: {v2: c}}"));
        await NextAsync();
        foreach (var fault in new[] { "fail", "rename", "drop" })
            await SendAsync("PATCH", $"{New}/a", ToJson($"{{spec: {{v2: {fault}}}}}"));
        await SendAsync("GET", Old);
        await SendAsync("GET", $"{New}?fieldSelector=spec.v2=c");
        await SendAsync("DELETE", New);
        await api.SendAsync("DELETE", $"{CrdPath}/widgets.{Group}");
        return lines;

        async Task NextAsync() =>
            lines.Add(await watch.NextAsync() is var (type, seen) ? $"{type} {Summary(seen)}" : "");

        async Task SendAsync(string method, string path, string? body = null)
        {
            var response = await api.SendAsync(
                method,
                path,
                body,
                method == "PATCH" ? ApiClient.MergePatch : ApiClient.Json
            );
            lines.Add(
                $"{response.Code} {string.Join("; ", (response.Body["items"] as JsonArray ?? [response.Body]).Select(Summary))}"
            );
        }
    }

    static string Summary(JsonNode? json) =>
        $"{json?["apiVersion"]} {json?["spec"]?.ToJsonString()} {json?["status"]?.ToJsonString()} {json?.At("metadata.generation")} {json?.At("metadata.labels.as")} {json?.At("metadata.finalizers")}";

    /// <summary>Each version keeps its value in a field of its own name.</summary>
    static string Definition(TestWebhook webhook, string storage)
    {
        return Crd(
            Group,
            $"{Of("v1")}, {Of("v2")}",
            patch: $$"""
            spec:
              conversion:
                strategy: Webhook
                webhook:
                  conversionReviewVersions: [v1]
                  clientConfig: {url: 'https://127.0.0.1:{{webhook.Port}}/convert', caBundle: '{{TestWebhook.Bundle()}}'}
            """
        );

        string Of(string version)
        {
            var part = $"{{type: object, properties: {{{version}: {{type: string}}}}}}";
            return Version(
                version,
                $"{{type: object, properties: {{spec: {part}, status: {part}}}}}",
                version == storage,
                $"subresources: {{status: {{}}}}, selectableFields: [{{jsonPath: .spec.{version}}}]"
            );
        }
    }

    static async Task ConvertAsync(HttpContext http)
    {
        var review = (await JsonNode.ParseAsync(http.Request.Body))!; // the servers send an object
        var (wanted, objects) = (
            $"{review.At("request.desiredAPIVersion")}",
            review["request"]?["objects"]?.DeepClone().AsArray() ?? []
        );
        var (to, fault) = (wanted[^2..], objects[0]?.At("spec.v2"));
        foreach (var each in objects.OfType<JsonObject>())
        {
            foreach (var part in new[] { each["spec"], each["status"] })
                part?[to] = part[to == "v1" ? "v2" : "v1"]?.DeepClone(); // the old field is left for the server to prune
            each["apiVersion"] = wanted;
            each["metadata"]?["labels"] = new JsonObject { ["as"] = to };
            each["metadata"]?["finalizers"] = new JsonArray("example.com/ignored");
            if (fault == "rename")
                each["metadata"]?["name"] = "other";
        }

        review["response"] = new JsonObject
        {
            ["uid"] = review.At("request.uid"),
            ["result"] = new JsonObject { ["status"] = fault == "fail" ? "Failure" : "Success" },
            ["convertedObjects"] = fault == "drop" ? [] : objects,
        };
        await http.Response.WriteAsJsonAsync(review);
    }
}
