using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using System.Text.Json.Serialization;
using Orchestrator.ApiServer.Access;
using Orchestrator.Model.Meta;

namespace Orchestrator.ApiServer.Aggregation;

/// <summary>
/// The client certificate with which servers vouch for users. Its CA signs nothing else, so no user or node can get
/// a certificate that passes for it.
/// </summary>
/// <param name="ClusterRoots">When it was made. It is replaced whenever the cluster's CA is.</param>
sealed record FrontProxyCredential(string Authority, string Certificate, byte[] SealedKey, string ClusterRoots)
{
    public const string ClientName = "front-proxy-client";

    /// <summary>Longer than the cluster's CA lasts.</summary>
    const int LifetimeYears = 30;

    public static ResourceKey Key { get; } = new(Record.KindName, "", "front-proxy");

    public static FrontProxyCredential Read(Record record) =>
        JsonSerializer.Deserialize(record.Data, FrontProxyJson.Default.FrontProxyCredential)!; // an object

    public static FrontProxyCredential Create(IClusterTrust trust, DateTimeOffset now)
    {
        using ECDsa signer = ECDsa.Create(ECCurve.NamedCurves.nistP256),
            key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var (from, until) = (now.AddDays(-1), now.AddYears(LifetimeYears));
        using var authority = new CertificateRequest("CN=front-proxy-ca", signer, HashAlgorithmName.SHA256)
        {
            CertificateExtensions =
            {
                X509BasicConstraintsExtension.CreateForCertificateAuthority(0),
                new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign, critical: true),
            },
        }.CreateSelfSigned(from, until);
        using var client = new CertificateRequest($"CN={ClientName}", key, HashAlgorithmName.SHA256)
        {
            CertificateExtensions =
            {
                new X509EnhancedKeyUsageExtension([new Oid("1.3.6.1.5.5.7.3.2", "clientAuth")], critical: false),
            },
        }.Create(authority, from, until, [1]);
        return new(
            authority.ExportCertificatePem() + "\n",
            client.ExportCertificatePem(),
            trust.Seal(key.ExportPkcs8PrivateKey()),
            trust.RootsPem
        );
    }

    /// <summary>Null if another cluster sealed the key, as after a restore.</summary>
    public byte[]? OpenKey(IClusterTrust trust)
    {
        try
        {
            return trust.Open(SealedKey);
        }
        catch (CryptographicException)
        {
            return null;
        }
    }

    public SslStreamCertificateContext ForTls(byte[] key) =>
        SslStreamCertificateContext.Create(
            X509Certificate2.CreateFromPem(Certificate, PemEncoding.Write("PRIVATE KEY", key)),
            null,
            offline: true
        );
}

[JsonSerializable(typeof(FrontProxyCredential))]
sealed partial class FrontProxyJson : JsonSerializerContext;
