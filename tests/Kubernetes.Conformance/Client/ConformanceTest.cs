using System.Collections.Concurrent;
using System.Security.Cryptography;
using Orchestrator.Kubernetes.Conformance.Targets;

namespace Orchestrator.Kubernetes.Conformance.Client;

/// <summary>A test with a namespace of its own. What it creates has the label <c>test</c> with that name.</summary>
public abstract partial class ConformanceTest : IAsyncLifetime
{
    readonly ConcurrentStack<string> _clusterScoped = [];

    protected Target Target { get; private set; } = null!; // set by InitializeAsync

    protected ApiClient Api { get; private set; } = null!; // likewise

    protected string Namespace { get; } = $"t{RandomNumberGenerator.GetHexString(10, lowercase: true)}";

    /// <summary>Selects what this test has created.</summary>
    protected string Mine => $"labelSelector=test={Namespace}";

    public async Task InitializeAsync()
    {
        Target = await Target.CurrentAsync();
        Api = Target.Connection.NewClient($"conformance-{Namespace}");
        await NewNamespaceAsync(Namespace);
    }

    public async Task DisposeAsync()
    {
        foreach (var path in _clusterScoped)
        {
            var response = await Api.SendAsync("DELETE", path);
            Assert.True(response.Code is < 300 or 404 or 409, $"DELETE {path}: {response.Text}");
        }
    }

    protected async Task<Resource> NewNamespaceAsync(string name)
    {
        var created = await CreateAsync(
            Kind.Namespace,
            name,
            "metadata.labels: {'pod-security.kubernetes.io/enforce': privileged}"
        );
        await Ref(Kind.ServiceAccount, "default", name).UntilAsync("");
        return created;
    }

    /// <summary>Creates it in the test's namespace, unless the members name another.</summary>
    protected async Task<ApiResponse> TryCreateAsync(
        Kind kind,
        string name,
        string members = "",
        params object?[] arguments
    )
    {
        var body = Manifest(kind, name).With(members, arguments);
        var path = kind.PathIn(body.At("metadata.namespace") ?? Namespace);
        var response = await Api.SendAsync("POST", path, body.ToJsonString());
        if (!kind.Namespaced && response.Code == 201)
            _clusterScoped.Push($"{path}/{name}");
        return response;
    }

    protected async Task<Resource> CreateAsync(
        Kind kind,
        string name,
        string members = "",
        params object?[] arguments
    ) => Ref(kind, (await TryCreateAsync(kind, name, members, arguments)).Accepted());

    protected JsonObject Manifest(Kind kind, string name) =>
        Yaml(
            "apiVersion: $0, kind: $1, metadata: {name: $2, labels.test: $3}",
            kind.ApiVersion,
            kind.Name,
            name,
            Namespace
        );

    protected Resource Ref(Kind kind, string name, string? @namespace = null) =>
        new(Api, $"{kind.PathIn(@namespace ?? Namespace)}/{name}", []);

    protected Resource Ref(Kind kind, JsonNode found) =>
        Ref(kind, found.Name(), found.At("metadata.namespace")) with
        {
            Created = found.AsObject(),
        };

    protected async Task<IReadOnlyList<JsonNode>> ListAsync(Kind kind, string query = "") =>
        (await Api.GetAsync($"{kind.PathIn(Namespace)}?{query}")).Items();

    protected async Task<IReadOnlyList<JsonNode>> ListEverywhereAsync(Kind kind, string query) =>
        (await Api.GetAsync($"{kind.PathIn(null)}?{query}")).Items();

    protected Task<IReadOnlyList<JsonNode>> UntilCountAsync(Kind kind, int count, string query = "") =>
        RetryAsync(async () =>
        {
            var found = await ListAsync(kind, query);
            Assert.True(
                found.Count == count,
                $"expected {count} {kind.Plural}, found [{string.Join(", ", found.Names())}]"
            );
            return found;
        });

    protected async Task DeleteCollectionAsync(Kind kind, string query) =>
        (await Api.SendAsync("DELETE", $"{kind.PathIn(Namespace)}?{query}&propagationPolicy=Background")).Accepted();

    /// <summary>Watches from now, or from a version.</summary>
    protected async Task<ApiWatch> WatchAsync(Kind kind, string query = "", string? version = null)
    {
        version ??= (await Api.GetAsync($"{kind.PathIn(Namespace)}?{query}")).Version();
        return await Api.WatchAsync($"{kind.PathIn(Namespace)}?watch=true&resourceVersion={version}&{query}");
    }

    /// <summary>Asserts that the group, its version and the resource with these subresources are in discovery.</summary>
    protected async Task DiscoveredAsync(Kind kind, params string[] subresources)
    {
        if (kind.Group.Length > 0)
        {
            (await Api.GetAsync("/apis")).Shows(
                "groups: [{name: $0, versions: [{groupVersion: $1}]}]",
                kind.Group,
                kind.ApiVersion
            );
            (await Api.GetAsync($"/apis/{kind.Group}")).Shows(
                "versions: [{groupVersion: $0, version: $1}], name: $2",
                kind.ApiVersion,
                kind.Version,
                kind.Group
            );
        }

        var served = await Api.GetAsync(kind.Root);
        served.Shows(
            "groupVersion: $0, resources: [{name: $1, kind: $2, namespaced: $3}]",
            kind.ApiVersion,
            kind.Plural,
            kind.Name,
            kind.Namespaced
        );
        Assert.All(subresources, each => served.Shows("resources: [{name: $0}]", $"{kind.Plural}/{each}"));
    }
}
