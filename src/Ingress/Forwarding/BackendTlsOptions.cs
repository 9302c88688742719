using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Orchestrator.Contracts;
using Orchestrator.Ingress.Tls;

namespace Orchestrator.Ingress.Forwarding;

/// <summary>TLS to a backend. As with ingress-nginx, its certificate is verified only if the route gives CAs.</summary>
static class BackendTlsOptions
{
    public static SslClientAuthenticationOptions Of(BackendTls tls) =>
        new()
        {
            CertificateChainPolicy = CertificateChains.OfflinePolicy(),
            RemoteCertificateValidationCallback = (stream, certificate, sent, _) =>
                tls.Authorities.IsEmpty
                || (
                    certificate is X509Certificate2 leaf
                    && (tls.ServerName.Length > 0 ? tls.ServerName : (stream as SslStream)?.TargetHostName) is { } name
                    && leaf.MatchesHostname(name)
                    && CertificateChains
                        .Verify(
                            leaf,
                            sent?.ChainPolicy.ExtraStore ?? [],
                            tls.Authorities,
                            CertificateChains.ServerUsage
                        )
                        .Problem
                        is null
                ),
            ClientCertificateContext = tls.Chain.IsEmpty ? null : ClientCertificate(tls),
        };

    static SslStreamCertificateContext? ClientCertificate(BackendTls tls)
    {
        try
        {
            return CertificateChains.Load(tls.Chain.ToStringUtf8(), tls.Key.ToStringUtf8());
        }
        catch (Exception unusable) when (unusable is CryptographicException or ArgumentException)
        {
            return null; // the backend rejects the handshake, and YARP logs that
        }
    }
}
