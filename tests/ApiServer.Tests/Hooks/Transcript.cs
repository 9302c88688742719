using System.Text.Json.Nodes;
using Orchestrator.Testing.Kubernetes;

namespace Orchestrator.ApiServer.Tests.Hooks;

/// <summary>What one server responded to a script, and what it sent to its webhook.</summary>
sealed class Transcript(ApiClient api, TestWebhook webhook, string @namespace)
{
    /// <summary>Made up by each server.</summary>
    static readonly string[] Varying = ["uid", "resourceVersion", "creationTimestamp", "time"],
        Ignored = ["userInfo"];

    readonly JsonObject _entries = [];

    public ApiClient Api => api;

    public TestWebhook Webhook => webhook;

    public Registrations Registrations { get; } = new(api);

    /// <summary>Runs the script against the real server and ours, each with a webhook of its own.</summary>
    public static async Task AssertSameAsync(
        ReferenceServer reference,
        string @namespace,
        Func<Transcript, Task> script
    )
    {
        var upstream = await reference.GetAsync();
        if (upstream.Http.DefaultRequestHeaders.UserAgent.Count == 0)
            upstream.Http.DefaultRequestHeaders.UserAgent.ParseAdd("tests");
        await using var server = await TestApiServer.StartAsync();
        var (expected, actual) = (
            await RunAsync(new ApiClient(upstream.Http), upstream.Network),
            await RunAsync(server.Api, null)
        );
        var differences = JsonDifferences.Between(expected, actual, ordered: false).ToList();
        Assert.NotEmpty(expected);
        Assert.True(differences.Count == 0, string.Join('\n', differences));

        async Task<JsonObject> RunAsync(ApiClient api, Testing.Clusters.NetworkNamespace? network)
        {
            await using var webhook = await TestWebhook.StartAsync(network);
            var transcript = new Transcript(api, webhook, @namespace);
            await using var registrations = transcript.Registrations;
            await api.CreateNamespaceAsync(@namespace);
            await script(transcript);
            return transcript._entries;
        }
    }

    /// <summary>The real server takes a moment to load a configuration.</summary>
    public Task UntilAsync(string configMap, Func<ApiResponse, bool> isLoaded) =>
        Testing.Eventually.HoldsAsync(
            async () =>
                isLoaded(
                    await api.SendAsync("POST", $"/api/v1/namespaces/{@namespace}/configmaps?dryRun=All", configMap)
                ),
            "the configuration to be loaded"
        );

    public void Record(string what, JsonNode? result) => _entries[$"{_entries.Count} {what}"] = result;

    /// <param name="path"><c>~</c> stands for the namespace.</param>
    public async Task SendAsync(string method, string path, string? body = null)
    {
        webhook.Reviews.Clear();
        var response = await api.SendAsync(
            method,
            path.Replace("~", $"namespaces/{@namespace}", StringComparison.Ordinal),
            body,
            method == "PATCH" ? ApiClient.MergePatch : ApiClient.Json
        );
        var entry = new JsonObject
        {
            ["code"] = response.Code,
            // Denials have upstream's exact words; other errors have ours.
            ["body"] =
                response.Code < 400 || response.Text.Contains(" denied ", StringComparison.Ordinal)
                    ? response.Body
                    : null,
            ["warnings"] = string.Join('\n', response.Warnings.Order()),
            ["calls"] = string.Join(' ', webhook.Reviews.Select(each => each.Path)),
            ["reviews"] = new JsonArray([.. webhook.Reviews.Select(each => each.Request)]),
        };
        // We prune a custom resource after each patch; upstream only when it stores it.
        foreach (var (_, review) in webhook.Reviews)
            (review["object"] as JsonObject)?.Remove("unknown");
        Mask(entry);
        Record($"{method} {path}", entry);
    }

    static void Mask(JsonNode? node)
    {
        if ((node as JsonObject)?["kind"]?.ToString() is "Scale" or "Binding")
            node!["metadata"]?.AsObject().Remove("managedFields"); // ours have none
        foreach (var item in node as JsonArray ?? [])
            Mask(item);
        foreach (var (name, value) in (node as JsonObject ?? []).ToList())
        {
            if (Ignored.Contains(name))
                node!.AsObject().Remove(name);
            else if (Varying.Contains(name))
                node![name] = "set";
            else
                Mask(value);
        }
    }
}
