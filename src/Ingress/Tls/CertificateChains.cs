using System.Collections.ObjectModel;
using System.Net.Security;
using System.Runtime.CompilerServices;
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

    /// <summary>
    /// The public API builds a chain of its own from the machine's roots. So it drops a cross-signed root that this
    /// machine trusts and older clients need.
    /// </summary>
    public static readonly PrivateMember Accessor = new(
        "SslStreamCertificateContext's constructor",
        "a chain is sent without the certificates that this machine trusts",
        static () =>
        {
            using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            using var scratch = new CertificateRequest("CN=probe", key, HashAlgorithmName.SHA256).CreateSelfSigned(
                DateTimeOffset.UnixEpoch,
                DateTimeOffset.UnixEpoch.AddDays(1)
            );
            AsGiven(scratch, []);
        }
    );

    /// <summary>Its peers get the chain as it is written.</summary>
    /// <exception cref="CryptographicException">They are no certificate with its key.</exception>
    public static SslStreamCertificateContext Load(string chain, string key)
    {
        var certificate = X509Certificate2.CreateFromPem(chain, key);
        X509Certificate2Collection intermediates = [];
        intermediates.ImportFromPem(chain);
        return Accessor.IsAvailable
            ? AsGiven(certificate, [.. intermediates.Skip(1)])
            : SslStreamCertificateContext.Create(certificate, intermediates, offline: true);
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

    static SslStreamCertificateContext AsGiven(X509Certificate2 leaf, X509Certificate2[] rest)
    {
        var context = NewContext(leaf, new(rest), null);
        SetNoOcspFetch(context, true); // as "offline" does: the certificate's owner chooses that URL
        return context;
    }

    [UnsafeAccessor(UnsafeAccessorKind.Constructor)]
    static extern SslStreamCertificateContext NewContext(
        X509Certificate2 target,
        ReadOnlyCollection<X509Certificate2> intermediates,
        SslCertificateTrust? trust
    );

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    static extern void SetNoOcspFetch(SslStreamCertificateContext context, bool noOcspFetch);
}
