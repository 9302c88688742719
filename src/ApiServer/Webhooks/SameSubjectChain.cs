using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Orchestrator.ApiServer.Webhooks;

/// <summary>
/// Knative's webhooks have a certificate with the subject of its CA, and no authority key identifier. OpenSSL takes that
/// for self-signed and looks no further, while Go checks its signature against each CA of that name.
/// </summary>
static class SameSubjectChain
{
    const string NameConstraints = "2.5.29.30";

    /// <summary>Checks only the link between the two. A CA with name constraints is not supported.</summary>
    public static bool IsIssuer(X509Certificate2 authority, X509Certificate2 leaf, DateTime now) =>
        authority.SubjectName.RawData.SequenceEqual(leaf.IssuerName.RawData)
        && authority.NotBefore <= now
        && now <= authority.NotAfter
        && authority.Extensions.Any(each => each is X509BasicConstraintsExtension { CertificateAuthority: true })
        && authority
            .Extensions.OfType<X509KeyUsageExtension>()
            .All(each => each.KeyUsages.HasFlag(X509KeyUsageFlags.KeyCertSign))
        && authority.Extensions[NameConstraints] is null
        && HasSigned(authority, leaf);

    /// <summary>RFC 5280, 4.1; the algorithms are those of RFC 4055 and RFC 5758.</summary>
    static bool HasSigned(X509Certificate2 authority, X509Certificate2 leaf)
    {
        var parts = new AsnReader(leaf.RawDataMemory, AsnEncodingRules.BER).ReadSequence();
        var signed = parts.ReadEncodedValue().Span;
        HashAlgorithmName? algorithm = parts.ReadSequence().ReadObjectIdentifier() switch
        {
            "1.2.840.10045.4.3.2" or "1.2.840.113549.1.1.11" => HashAlgorithmName.SHA256,
            "1.2.840.10045.4.3.3" or "1.2.840.113549.1.1.12" => HashAlgorithmName.SHA384,
            "1.2.840.10045.4.3.4" or "1.2.840.113549.1.1.13" => HashAlgorithmName.SHA512,
            _ => null,
        };
        var signature = parts.ReadBitString(out _);
        using var curve = authority.GetECDsaPublicKey();
        using var rsa = authority.GetRSAPublicKey();
        return algorithm is { } hash
            && (
                curve?.VerifyData(signed, signature, hash, DSASignatureFormat.Rfc3279DerSequence)
                ?? rsa?.VerifyData(signed, signature, hash, RSASignaturePadding.Pkcs1)
                ?? false
            );
    }
}
