using System.Text.Json.Nodes;

namespace Orchestrator.Testing.Kubernetes;

/// <summary>Sends plain HTTP requests to a Kubernetes API, ours or the real one.</summary>
public sealed class ApiClient(HttpClient http) : IDisposable
{
    public const string Json = "application/json";
    public const string MergePatch = "application/merge-patch+json";
    public const string JsonPatch = "application/json-patch+json";
    public const string StrategicPatch = "application/strategic-merge-patch+json";
    public const string ApplyPatch = "application/apply-patch+yaml";

    public HttpClient Http => http;

    public async Task<ApiResponse> SendAsync(
        string method,
        string path,
        string? body = null,
        string contentType = Json,
        string accept = Json
    )
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        request.Headers.TryAddWithoutValidation("Accept", accept);
        if (body is not null)
            request.Content = new StringContent(body, new System.Net.Http.Headers.MediaTypeHeaderValue(contentType));
        using var response = await http.SendAsync(request);
        var warnings = response.Headers.NonValidated.TryGetValues("Warning", out var values) ? values.ToList() : [];
        return new ApiResponse((int)response.StatusCode, await response.Content.ReadAsStringAsync(), warnings);
    }

    public async Task<JsonObject> GetAsync(string path) => (await SendAsync("GET", path)).Succeeded();

    public async Task<JsonObject> PostAsync(string path, string body) =>
        (await SendAsync("POST", path, body)).Succeeded();

    public async Task<JsonObject> PatchAsync(string path, string patch, string type = MergePatch) =>
        (await SendAsync("PATCH", path, patch, type)).Succeeded();

    public Task<JsonObject> CreateNamespaceAsync(string name) =>
        PostAsync("/api/v1/namespaces", $$$"""{"metadata":{"name":"{{{name}}}"}}""");

    /// <summary>Returns once the watch stands.</summary>
    public async Task<ApiWatch> WatchAsync(string path)
    {
        var response = await http.GetAsync(path, HttpCompletionOption.ResponseHeadersRead);
        return new ApiWatch(
            response.EnsureSuccessStatusCode(),
            new StreamReader(await response.Content.ReadAsStreamAsync())
        );
    }

    public void Dispose() => http.Dispose();
}

public sealed record ApiResponse(int Code, string Text, IReadOnlyList<string> Warnings)
{
    public JsonObject Body => JsonNode.Parse(Text)?.AsObject() ?? [];

    /// <summary>Of a failure: its code and its Status reason.</summary>
    public (int Code, string? Reason) Failure => (Code, (string?)Body["reason"]);

    public JsonObject Succeeded() =>
        Code is >= 200 and < 300 ? Body : throw new HttpRequestException($"{Code}: {Text}");
}

public sealed class ApiWatch(HttpResponseMessage response, StreamReader lines) : IDisposable
{
    static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    /// <summary>The type is empty when the stream has ended.</summary>
    public async Task<(string Type, JsonObject Object)> NextAsync() =>
        await lines.ReadLineAsync().WaitAsync(Deadline) is { } line && JsonNode.Parse(line) is { } next
            ? ($"{next["type"]}", next["object"]?.AsObject() ?? [])
            : ("", []);

    public void Dispose()
    {
        lines.Dispose();
        response.Dispose();
    }
}

public static class ApiObjects
{
    /// <summary>The value at a dotted path, in which a number indexes a list, as text; null if it is absent.</summary>
    public static string? At(this JsonNode json, string path) =>
        path.Split('.')
            .Aggregate((JsonNode?)json, (node, name) =>
                node is JsonArray list ? list.ElementAtOrDefault(int.Parse(name, provider: null)) : node?[name]
            )
            ?.ToString();
}
