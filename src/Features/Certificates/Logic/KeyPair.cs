using System.Net;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Orchestrator.Model.Configuration;

namespace Orchestrator.Reconcile.Certificates;

/// <summary>A certificate with its matching private key.</summary>
public sealed class KeyPair
{
    /// <summary>Enough for RSA with 8192 bits. A larger key would take the leader long to check and to sign with.</summary>
    const int MaxKeyLength = 8 << 10;

    const int MaxChainLength = 256 << 10;

    static readonly ConditionalWeakTable<Secret, KeyPair?> Parsed = [];

    /// <summary>All three are PEM; the CA may be empty.</summary>
    /// <exception cref="CryptographicException">They are invalid or do not match.</exception>
    public KeyPair(string chain, string key, string ca)
    {
        (Chain, Key, Ca) = (chain, key, ca);
        if (key.Length > MaxKeyLength || chain.Length + ca.Length > MaxChainLength)
            throw new CryptographicException("the key or the certificate chain is too large");
        using var certificate = X509Certificate2.CreateFromPem(chain);
        using var own = ImportKey(key);
        using var certified = certificate.GetRSAPublicKey()
            ?? (AsymmetricAlgorithm?)certificate.PublicKey.GetECDsaPublicKey();
        if (own.ExportSubjectPublicKeyInfoPem() != certified?.ExportSubjectPublicKeyInfoPem())
            throw new CryptographicException("the key does not match the certificate");
        KeyType = TypeOf(own);
        Fingerprint = certificate.GetCertHashString(HashAlgorithmName.SHA256);
        (NotBefore, NotAfter) = (certificate.NotBefore.ToUniversalTime(), certificate.NotAfter.ToUniversalTime());
        IsCa = certificate.Extensions.OfType<X509BasicConstraintsExtension>().Any(each => each.CertificateAuthority);
        var names = certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().ToList();
        Hosts = names
            .SelectMany(each => each.EnumerateDnsNames())
            .Concat(CertificateNames.CommonNamesOf(certificate.SubjectName))
            .ToHashSet(StringComparer.OrdinalIgnoreCase);
        Ips = names.SelectMany(each => each.EnumerateIPAddresses()).ToHashSet();
    }

    public string Chain { get; }

    public string Key { get; }

    public string Ca { get; }

    public (string Algorithm, int Bits) KeyType { get; }

    /// <summary>The SHA-256 of the certificate.</summary>
    public string Fingerprint { get; }

    public DateTimeOffset NotBefore { get; }

    public DateTimeOffset NotAfter { get; }

    public bool IsCa { get; }

    /// <summary>DNS names and the common name.</summary>
    public IReadOnlySet<string> Hosts { get; }

    public IReadOnlySet<IPAddress> Ips { get; }

    /// <summary>Null if the Secret has no valid one.</summary>
    public static KeyPair? In(Secret? secret) => secret is null ? null : Parsed.GetValue(secret, Parse);

    public static string Text(Secret? secret, string key) =>
        Encoding.UTF8.GetString(Convert.FromBase64String(secret?.Data.GetValueOrDefault(key) ?? ""));

    public static (string Algorithm, int Bits) TypeOf(AsymmetricAlgorithm key) =>
        (key is RSA ? PrivateKeySpec.Rsa : PrivateKeySpec.Ecdsa, key.KeySize);

    /// <exception cref="CryptographicException">It is no RSA or ECDSA private key.</exception>
    public static AsymmetricAlgorithm ImportKey(string pem) =>
        (
            pem.Length <= MaxKeyLength && pem.Contains("PRIVATE KEY-", StringComparison.Ordinal)
                ? Import(RSA.Create(), pem) ?? Import(ECDsa.Create(), pem)
                : null
        ) ?? throw new CryptographicException("the private key must be ECDSA, or RSA of at most 8192 bits, in PEM");

    static AsymmetricAlgorithm? Import(AsymmetricAlgorithm key, string pem)
    {
        try
        {
            key.ImportFromPem(pem);
            return key;
        }
        catch (Exception other)
            when (other is CryptographicException or ArgumentException or PlatformNotSupportedException)
        {
            key.Dispose();
            return null;
        }
    }

    static KeyPair? Parse(Secret secret)
    {
        try
        {
            return new(
                Text(secret, SecretTypes.TlsChain),
                Text(secret, SecretTypes.TlsKey),
                Text(secret, CertManagerApi.CaKey)
            );
        }
        catch (Exception invalid)
            when (invalid is CryptographicException or ArgumentException or PlatformNotSupportedException)
        {
            return null; // reported in the status of whatever uses the Secret
        }
    }
}
