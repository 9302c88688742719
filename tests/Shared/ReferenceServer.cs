namespace Orchestrator.Testing.Kubernetes;

/// <summary>The one real API server of this assembly. It starts when a test first needs it.</summary>
[CollectionDefinition(Collection)]
public sealed class ReferenceServerUsers : ICollectionFixture<ReferenceServer>
{
    public const string Collection = nameof(ReferenceServer);
}

public sealed class ReferenceServer : IAsyncLifetime
{
    // Only the API server's tests compare authorization.
    readonly Lazy<Task<ReferenceApiServer>> _server = new(() =>
        ReferenceApiServer.StartAsync(rbac: typeof(ReferenceServer).Assembly.GetName().Name == "ApiServer.Tests")
    );

    public Task<ReferenceApiServer> GetAsync() => _server.Value;

    public async Task<HttpClient> HttpAsync() => (await _server.Value).Http;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        if (_server is { IsValueCreated: true, Value.IsCompletedSuccessfully: true })
            await (await _server.Value).DisposeAsync();
    }
}
