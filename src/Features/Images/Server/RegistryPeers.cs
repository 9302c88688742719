using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Peering;
using Orchestrator.Store;

namespace Orchestrator.Registry;

/// <summary>HTTP requests to the registries of the other servers, with this server's certificate.</summary>
sealed class RegistryPeers : IDisposable
{
    /// <summary>For the headers of a response that needs no work.</summary>
    public static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(10);

    readonly ClusterStore _store;
    readonly HttpClient _client;

    public RegistryPeers(ClusterStore store, CredentialFiles credentials, ControlPlaneOptions options)
    {
        var handler = GrpcHandler.Create(connectTimeout: TimeSpan.FromSeconds(2));
        handler.AllowAutoRedirect = false;
        handler.PooledConnectionLifetime = TimeSpan.FromMinutes(1); // to pick up a renewed certificate
        credentials.Secure(handler);
        (_store, Self) = (store, options.ServerName);
        _client = new(new ConnectionResetHandler(handler)) { Timeout = Timeout.InfiniteTimeSpan };
    }

    public string Self { get; }

    public List<ServerInfo> Others() => [.. ServerInfo.All(_store.Current).Where(server => server.Name != Self)];

    /// <summary>Returns when the response's headers are there, whatever its status.</summary>
    /// <exception cref="HttpRequestException">The server is unreachable, or did not respond in time.</exception>
    public async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        TimeSpan timeout,
        CancellationToken token
    )
    {
        using var limited = CancellationTokenSource.CreateLinkedTokenSource(token);
        limited.CancelAfter(timeout);
        try
        {
            return await _client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, limited.Token);
        }
        catch (OperationCanceledException late) when (!token.IsCancellationRequested)
        {
            throw new HttpRequestException("no response in time", late);
        }
    }

    public void Dispose() => _client.Dispose();
}
