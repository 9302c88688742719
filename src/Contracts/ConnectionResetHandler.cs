using System.Net.Sockets;

namespace Orchestrator.Contracts;

/// <summary>
/// Reports a connection that is reset just after its accept like any other failed connection. SocketsHttpHandler reads
/// the peer's address at that moment, and lets the SocketException escape past every catch of HttpRequestException.
/// </summary>
public sealed class ConnectionResetHandler(HttpMessageHandler inner) : DelegatingHandler(inner)
{
    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return await base.SendAsync(request, cancellationToken);
        }
        catch (SocketException reset) when (reset.SocketErrorCode == SocketError.NotConnected)
        {
            throw new HttpRequestException(HttpRequestError.ConnectionError, "Connection reset by peer", reset);
        }
    }
}
