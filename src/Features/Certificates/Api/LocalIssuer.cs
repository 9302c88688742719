using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Certificates;

namespace Orchestrator.ApiServer.Certificates;

/// <summary>Signs certificates for self-signed and CA issuers.</summary>
static class LocalIssuer
{
    const int MaxChainDepth = 10;

    /// <exception cref="CryptographicException">The issuer can't sign it.</exception>
    public static KeyPair Sign(
        ClusterState state,
        IssuerView issuer,
        CertificateSpec spec,
        AsymmetricAlgorithm key,
        DateTimeOffset now
    )
    {
        var ca = issuer.CaSecretName is null
            ? null
            : KeyPair.In(issuer.FindSecret(state, issuer.CaSecretName))
                ?? throw new CryptographicException("the issuer has no CA");
        if (ca?.NotAfter <= now)
            throw new CryptographicException("the issuer's CA certificate has expired");
        using var caKey = ca is null ? null : KeyPair.ImportKey(ca.Key);
        using var parent = ca is null ? null : X509Certificate2.CreateFromPem(ca.Chain);
        var request = new CertificateRequest(
            spec.Names.Subject,
            new PublicKey(key),
            HashOf(spec.Key.Signature, caKey ?? key)
        );
        foreach (var extension in ExtensionsOf(issuer, spec, request.PublicKey, parent))
            request.CertificateExtensions.Add(extension);
        using var certificate = request.Create(
            parent?.SubjectName ?? request.SubjectName,
            PrivateKeys.SignerOf(caKey ?? key),
            now,
            now + spec.Duration,
            RandomNumberGenerator.GetBytes(16)
        );
        if (ca is null)
            return new(PemOf(certificate), key.ExportPkcs8PrivateKeyPem(), PemOf(certificate));
        var path = PathOf(ca);
        var chain = path.Where(each => !IsRoot(each)).Prepend(certificate).Select(PemOf);
        return new(string.Concat(chain), key.ExportPkcs8PrivateKeyPem(), PemOf(path[^1]));
    }

    static IEnumerable<X509Extension> ExtensionsOf(
        IssuerView issuer,
        CertificateSpec spec,
        PublicKey key,
        X509Certificate2? parent
    )
    {
        foreach (var usage in spec.Usages.ToExtensions())
            yield return usage;
        if (spec.Names.ToExtension() is { } names)
            yield return names;
        var own = new X509SubjectKeyIdentifierExtension(key, critical: false);
        yield return own;
        if (
            (parent is null ? own : parent.Extensions.OfType<X509SubjectKeyIdentifierExtension>().FirstOrDefault()) is
            { } id
        )
            yield return X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier(id);
        if (issuer.CrlUrls.Count > 0)
            yield return CertificateRevocationListBuilder.BuildCrlDistributionPointExtension(issuer.CrlUrls);
        if (issuer.OcspUrls.Count + issuer.IssuerUrls.Count > 0)
            yield return new X509AuthorityInformationAccessExtension(issuer.OcspUrls, issuer.IssuerUrls);
    }

    static HashAlgorithmName HashOf(string signature, AsymmetricAlgorithm signer) =>
        (signature, signer) switch
        {
            ("SHA384WithRSA", RSA) or ("ECDSAWithSHA384", ECDsa) or ("", { KeySize: 384 }) => HashAlgorithmName.SHA384,
            ("SHA512WithRSA", RSA) or ("ECDSAWithSHA512", ECDsa) or ("", { KeySize: 521 }) => HashAlgorithmName.SHA512,
            ("SHA256WithRSA", RSA) or ("ECDSAWithSHA256", ECDsa) or ("", _) => HashAlgorithmName.SHA256,
            _ => throw new CryptographicException(
                $"spec.signatureAlgorithm: the issuer's key can't sign with {signature}"
            ),
        };

    /// <summary>From the signing certificate up to the highest one that its Secret has.</summary>
    static List<X509Certificate2> PathOf(KeyPair ca)
    {
        X509Certificate2Collection known = [];
        known.ImportFromPem($"{ca.Chain}\n{ca.Ca}");
        List<X509Certificate2> path = [known[0]];
        while (
            path.Count < MaxChainDepth
            && !IsRoot(path[^1])
            && known.Except(path).FirstOrDefault(each => IsParent(each, path[^1])) is { } next
        )
            path.Add(next);
        return path;
    }

    static bool IsRoot(X509Certificate2 certificate) => IsParent(certificate, certificate);

    static bool IsParent(X509Certificate2 parent, X509Certificate2 child) =>
        parent.Subject == child.Issuer
        && (
            child.Extensions.OfType<X509AuthorityKeyIdentifierExtension>().FirstOrDefault()?.KeyIdentifier is not { } id
            || parent
                .Extensions.OfType<X509SubjectKeyIdentifierExtension>()
                .All(each => each.SubjectKeyIdentifierBytes.Span.SequenceEqual(id.Span))
        );

    static string PemOf(X509Certificate2 certificate) => certificate.ExportCertificatePem() + "\n";
}
