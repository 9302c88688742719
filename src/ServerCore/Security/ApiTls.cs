using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Orchestrator.Contracts.Security;

namespace Orchestrator.ServerCore.Security;

/// <summary>The TLS handshake of the API port. A client certificate is optional, but an invalid one is rejected.</summary>
public static class ApiTls
{
    public static TlsHandshakeCallbackOptions Options(Gate gate) =>
        new()
        {
            OnConnection = context =>
                ValueTask.FromResult(
                    WithTls12(
                        gate.Credentials.Current.ForAsked(shown =>
                        {
                            if (shown is null)
                                return true;
                            if (gate.Judge(shown, "the API") is not { } identity)
                                return false;
                            Track(gate, context.Connection, identity, shown);
                            return true;
                        })
                    )
                ),
        };

    /// <summary>kube-apiserver's minimum, and the maximum of older Java clients. Our own programs offer only 1.3.</summary>
    static SslServerAuthenticationOptions WithTls12(SslServerAuthenticationOptions options)
    {
        options.EnabledSslProtocols |= SslProtocols.Tls12;
        return options;
    }

    // A user keeps the connection and loses its streams, so that one who revokes their own certificate gets the response.
    static void Track(Gate gate, ConnectionContext connection, Identity identity, X509Certificate2 shown)
    {
        var revoked = new CancellationTokenSource();
        connection.Items[typeof(ClientCertificate)] = new ClientCertificate(identity, shown.NotAfter, revoked.Token)
        {
            Key = MemberRecord.DigestOf(shown.PublicKey),
        };
        var entered = gate.Entered(identity, identity.Purpose == Purpose.User ? revoked.Cancel : connection.Abort);
        connection.ConnectionClosed.Register(entered.Dispose);
    }
}

/// <summary>The certificate that was verified when a connection was made.</summary>
sealed record ClientCertificate(Identity Identity, DateTimeOffset Expires, CancellationToken Revoked)
{
    /// <summary>The digest of its public key.</summary>
    public string? Key { get; init; }

    public static ClientCertificate? Of(HttpContext request) =>
        request.Features.Get<IConnectionItemsFeature>()?.Items.TryGetValue(typeof(ClientCertificate), out var item)
        == true
            ? item as ClientCertificate
            : null;
}
