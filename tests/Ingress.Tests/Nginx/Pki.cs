using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Orchestrator.Ingress.Tests.Nginx;

static class Pki
{
    /// <summary>A CA without an issuer; else a certificate for these names.</summary>
    public static X509Certificate2 Issue(string subject, X509Certificate2? issuer = null, params string[] names)
    {
        var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        CertificateRequest request = new(subject, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(issuer is null, false, 0, true));
        SubjectAlternativeNameBuilder alternatives = new();
        Array.ForEach(names, alternatives.AddDnsName);
        if (names.Length > 0)
            request.CertificateExtensions.Add(alternatives.Build());
        var now = DateTimeOffset.UtcNow;
        return issuer is null
            ? request.CreateSelfSigned(now.AddDays(-2), now.AddDays(2))
            : request
                .Create(issuer, now.AddDays(-1), now.AddDays(1), RandomNumberGenerator.GetBytes(8))
                .CopyWithPrivateKey(key);
    }

    public static (string, string)[] Keys(X509Certificate2 certificate) =>
        [
            ("tls.crt", certificate.ExportCertificatePem()),
            ("tls.key", certificate.GetECDsaPrivateKey()?.ExportPkcs8PrivateKeyPem() ?? ""),
        ];

    /// <summary>The Secret "tls", which <see cref="Tls"/> names.</summary>
    public static string ServerSecret(params string[] names) =>
        ManifestSite.SecretOf("tls", Keys(Issue("CN=server", Issue("CN=ca"), names)));

    public static string Tls(string host = ManifestSite.Host) =>
        $$""" "tls": [{"hosts": ["{{host}}"], "secretName": "tls"}], """;
}
