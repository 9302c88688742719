namespace Orchestrator.Kubernetes.Conformance.Client;

/// <summary>One object, or one of its subresources. Arguments are those of <see cref="Objects.Yaml"/>.</summary>
/// <param name="Created">The response that created it; empty if this test did not.</param>
public sealed record Resource(ApiClient Api, string Path, JsonObject Created)
{
    public string Name => Created.Name();

    public Resource Status => Sub("status");

    public Resource Sub(string name) => this with { Path = $"{Path}/{name}" };

    public override string ToString() => Path;

    public async Task<JsonObject> GetAsync() => (await Api.SendAsync("GET", Path)).Accepted();

    public Task<ApiResponse> TryPatchAsync(string members, params object?[] arguments) =>
        Api.SendAsync("PATCH", Path, Yaml(members, arguments).ToJsonString(), ApiClient.MergePatch);

    /// <summary>A merge patch, which the response has to show.</summary>
    public async Task<JsonObject> PatchAsync(string members, params object?[] arguments) =>
        (await TryPatchAsync(members, arguments)).Accepted().Shows(members, arguments);

    /// <summary>A strategic merge patch, which the response has to show.</summary>
    public async Task<JsonObject> MergeAsync(string members, params object?[] arguments) =>
        (await Api.SendAsync("PATCH", Path, Yaml(members, arguments).ToJsonString(), ApiClient.StrategicPatch))
            .Accepted()
            .Shows(members, arguments);

    /// <summary>A JSON patch of one operation.</summary>
    public async Task<JsonObject> JsonPatchAsync(string operation, params object?[] arguments) =>
        (
            await Api.SendAsync("PATCH", Path, $"[{Yaml(operation, arguments).ToJsonString()}]", ApiClient.JsonPatch)
        ).Accepted();

    public async Task PutAsync(JsonObject body) => (await Api.SendAsync("PUT", Path, body.ToJsonString())).Accepted();

    /// <summary>Reads, changes and replaces it, again after a conflict.</summary>
    public Task<ApiResponse> TryUpdateAsync(string members, params object?[] arguments) =>
        RetryAsync(async () =>
        {
            var response = await Api.SendAsync(
                "PUT",
                Path,
                (await Api.GetAsync(Path)).With(members, arguments).ToJsonString()
            );
            Assert.True(response.Code != 409, response.Text);
            return response;
        });

    /// <summary>An update, which the response has to show.</summary>
    public async Task<JsonObject> UpdateAsync(string members, params object?[] arguments) =>
        (await TryUpdateAsync(members, arguments)).Accepted().Shows(members, arguments);

    /// <summary>Deletes it; if this test has created it, on the condition that it still has that uid.</summary>
    public async Task DeleteAsync(string propagation = "Background", int? graceSeconds = null)
    {
        var options = Yaml("propagationPolicy: $0", propagation)
            .With("gracePeriodSeconds: $0, preconditions.uid: $1", graceSeconds, Created.At("metadata.uid"));
        (await Api.SendAsync("DELETE", Path, options.ToJsonString())).Accepted();
    }

    /// <summary>Asserts what a read shows now.</summary>
    public async Task<JsonObject> ExpectAsync(string members, params object?[] arguments) =>
        (await GetAsync()).Shows(members, arguments);

    public Task<JsonObject> UntilAsync(string members, params object?[] arguments) =>
        RetryAsync(() => ExpectAsync(members, arguments));

    public Task StaysAsync(int seconds, string members, params object?[] arguments) =>
        ThroughoutAsync(seconds, () => ExpectAsync(members, arguments));

    public Task GoneAsync() => RetryAsync(async () => (await Api.SendAsync("GET", Path)).Rejected(404));
}
