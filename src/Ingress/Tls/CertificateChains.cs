using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;

namespace Orchestrator.Ingress.Tls;

/// <summary>Reads and verifies certificates without the network: a peer must not choose what the ingress downloads.</summary>
static class CertificateChains
{
    public const string ServerUsage = "1.3.6.1.5.5.7.3.1";
    public const string ClientUsage = "1.3.6.1.5.5.7.3.2";

    public static X509ChainPolicy OfflinePolicy() =>
        new()
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };

    /// <exception cref="CryptographicException">They are no certificate with its key.</exception>
    public static SslStreamCertificateContext Load(string chain, string key)
    {
        using var fresh = X509Certificate2.CreateFromPem(chain, key);
        // Through PKCS#12, because a key that came from PEM is not taken by all of TLS.
        var certificate = X509CertificateLoader.LoadPkcs12(fresh.Export(X509ContentType.Pkcs12), null);
        X509Certificate2Collection intermediates = [];
        intermediates.ImportFromPem(chain);
        return SslStreamCertificateContext.Create(certificate, intermediates, offline: true);
    }

    /// <param name="authorities">PEM.</param>
    /// <returns>Why it is not trusted, or null; and the length of its chain.</returns>
    public static (string? Problem, int Length) Verify(
        X509Certificate2 certificate,
        X509Certificate2Collection intermediates,
        ByteString authorities,
        string usage
    )
    {
        using X509Chain chain = new() { ChainPolicy = OfflinePolicy() };
        chain.ChainPolicy.ApplicationPolicy.Add(new Oid(usage));
        chain.ChainPolicy.ExtraStore.AddRange(intermediates);
        try
        {
            chain.ChainPolicy.CustomTrustStore.ImportFromPem(authorities.ToStringUtf8());
            return (
                chain.Build(certificate) ? null : chain.ChainStatus.FirstOrDefault().StatusInformation.Trim(),
                chain.ChainElements.Count
            );
        }
        catch (CryptographicException malformed)
        {
            return (malformed.Message, 0);
        }
    }
}
