using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Orchestrator.Testing;
using Orchestrator.Testing.Kubernetes;

namespace Orchestrator.ApiServer.Tests.Differential;

/// <summary>Sends each request to our API server and to the real one, and collects how the responses differ.</summary>
sealed partial class Comparison : IAsyncDisposable
{
    static int _namespaces;

    readonly TestApiServer _server;
    readonly Side _ours;
    readonly Side _upstream;
    readonly List<string> _differences = [];

    Comparison(TestApiServer server, HttpClient upstream) =>
        (_server, _ours, _upstream) = (server, new Side(server.Api), new Side(new ApiClient(upstream)));

    /// <summary>One of its own on both servers. It stands for <c>~</c> in paths and <c>$NS</c> in bodies.</summary>
    public string Namespace { get; } = $"compared-{Interlocked.Increment(ref _namespaces)}";

    public TestApiServer Server => _server;

    /// <summary>What else is compared of each response.</summary>
    public Func<ApiResponse, string>? Detail { get; set; }

    /// <summary>What is compared of a successful response, in place of all of it.</summary>
    public Func<ApiResponse, JsonNode>? Projection { get; set; }

    /// <summary>Waits until both servers respond as wanted. Controllers of both write in their own time.</summary>
    public async Task UntilAsync(string path, Func<ApiResponse, bool> holds)
    {
        foreach (var side in new[] { _upstream, _ours })
            await Eventually.HoldsAsync(
                async () => holds(await side.Api.SendAsync("GET", Placed(path))),
                $"{path} of {(side == _ours ? "ours" : "upstream")}"
            );
    }

    public static async Task<Comparison> StartAsync(ReferenceServer reference)
    {
        var upstream = await reference.HttpAsync();
        if (upstream.DefaultRequestHeaders.UserAgent.Count == 0)
            upstream.DefaultRequestHeaders.UserAgent.ParseAdd("tests");
        var comparison = new Comparison(await TestApiServer.StartAsync(), upstream);
        await comparison.SendAsync("POST", "/api/v1/namespaces", """{"metadata":{"name":"$NS"}}""");
        return comparison;
    }

    /// <param name="body"><c>$RV</c>, <c>$OLDRV</c> and <c>$UID</c> stand for those of each server's latest objects.</param>
    /// <returns>The real server's response.</returns>
    public Task<ApiResponse> SendAsync(
        string method,
        string path,
        string? body = null,
        string type = ApiClient.Json,
        string accept = ApiClient.Json
    ) =>
        CompareAsync($"{method} {path} {body}", side =>
            side.SendAsync(
                method,
                Placed(path),
                body?.Replace("$NS", Namespace, StringComparison.Ordinal),
                type,
                accept
            )
        );

    /// <summary>Reads an object from each server, changes it and puts it back, as a typed client does.</summary>
    public Task<ApiResponse> ReplaceAsync(string path, string mergePatch) =>
        CompareAsync($"GET and PUT {path} with {mergePatch}", async side =>
        {
            var read = await side.SendAsync("GET", Placed(path), null, "", ApiClient.Json);
            var changed = ApiMachinery.Patching.MergePatch.Apply(read.Body, JsonNode.Parse(mergePatch));
            return read.Code == 200
                ? await side.SendAsync("PUT", Placed(path), changed.ToJsonString(), ApiClient.Json, ApiClient.Json)
                : read;
        });

    public void AssertSame(string context = "") =>
        Assert.True(
            _differences.Count == 0,
            $"{_differences.Count} differences {context}\n{string.Join('\n', _differences.Take(200))}"
        );

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    string Placed(string path) => path.Replace("~", $"namespaces/{Namespace}", StringComparison.Ordinal);

    async Task<ApiResponse> CompareAsync(string request, Func<Side, Task<ApiResponse>> send)
    {
        var (upstream, ours) = (await send(_upstream), await send(_ours));
        List<string> found =
            upstream.Code != ours.Code
                ? [$"upstream {upstream.Code} {upstream.Body["message"]}, ours {ours.Code} {ours.Body["message"]}"]
                : [.. JsonDifferences.Between(Comparable(upstream), Comparable(ours), ordered: false)];
        if (found.Count == 0 && _upstream.IsNewVersion != _ours.IsNewVersion)
            found.Add($"only {(_ours.IsNewVersion ? "ours" : "upstream")} has a new resourceVersion");
        if (found.Count == 0 && Detail is not null && Detail(upstream) != Detail(ours))
            found.Add(
                $"upstream {Detail(upstream)} ({upstream.Body["message"]})\n    ours {Detail(ours)} ({ours.Body["message"]})"
            );
        found.RemoveAll(difference => KnownDifferences.Cover($"{upstream.Body["kind"]}", difference));
        if (found.Count > 0)
            _differences.Add(
                $"{Spaces().Replace(request, " ")[..Math.Min(Spaces().Replace(request, " ").Length, 200)]}\n    {string.Join("\n    ", found.Take(8))}"
            );
        return upstream;
    }

    /// <summary>Of a failure its reason and subject; of an object all but the values that each server makes up.</summary>
    JsonNode Comparable(ApiResponse response)
    {
        if (response.Code >= 400)
            return new JsonObject
            {
                ["reason"] = response.Body.At("reason"),
                ["kind"] = response.Code == 422 ? null : response.Body.At("details.kind"),
            };
        var body = JsonNode.Parse(Uid().Replace(Projection?.Invoke(response).ToJsonString() ?? response.Text, "UID"))!; // it is an object
        Mask(body);
        return body;
    }

    static void Mask(JsonNode? node)
    {
        foreach (var item in node as JsonArray ?? [])
            Mask(item);
        if (node is not JsonObject map)
            return;
        foreach (var (name, value) in map.ToList())
        {
            var isMadeUp =
                name
                    is "resourceVersion"
                        or "continue"
                        or "creationTimestamp"
                        or "deletionTimestamp"
                        or "time"
                        or "lastTransitionTime"
                        or "clusterIP"
                        or "clusterIPs"
                        or "nodePort"
                || (name == "name" && map.ContainsKey("generateName"));
            if (isMadeUp && value is not null)
                map[name] = value.ToString() == "None" ? "None" : "set";
            else
                Mask(value);
        }

        // They are sorted by time, and the two servers do not see a second end between the same requests.
        if (map["managedFields"] is JsonArray entries)
            map["managedFields"] = new JsonObject(
                entries.Select(each =>
                    KeyValuePair.Create(
                        $"{each?["manager"]}/{each?["operation"]}/{each?["subresource"]}/{each?["apiVersion"]}",
                        each?.DeepClone()
                    )
                )
            );
    }

    [GeneratedRegex("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")]
    private static partial Regex Uid();

    [GeneratedRegex(@"\s+")]
    private static partial Regex Spaces();

    sealed class Side(ApiClient api)
    {
        readonly HashSet<string> _versions = [];
        string _uid = "",
            _version = "",
            _oldVersion = "";

        public ApiClient Api => api;

        /// <summary>Whether the latest response to a PUT or PATCH shows that it was no no-op.</summary>
        public bool IsNewVersion { get; private set; }

        public async Task<ApiResponse> SendAsync(string method, string path, string? body, string type, string accept)
        {
            body = body
                ?.Replace("$OLDRV", _oldVersion, StringComparison.Ordinal)
                .Replace("$RV", _version, StringComparison.Ordinal)
                .Replace("$UID", _uid, StringComparison.Ordinal);
            var response = await api.SendAsync(method, path, body, type, accept);
            IsNewVersion =
                response.Body.At("metadata.resourceVersion") is { } shown
                && _versions.Add(shown)
                && method is "PUT" or "PATCH";
            if (
                response.Body.At("metadata.uid") is { } uid
                && response.Body.At("metadata.resourceVersion") is { } version
                && version != _version
            )
                (_uid, _version, _oldVersion) = (uid, version, _version);
            return response;
        }
    }
}
