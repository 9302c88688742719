using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text.Json.Nodes;

namespace Orchestrator.ControlPlane.Acme;

/// <summary>The key of an ACME account, as JSON Web Signatures use it. Source: RFC 7518, sections 3 and 6.</summary>
sealed class AccountKey(AsymmetricAlgorithm key) : IDisposable
{
    public string Algorithm => key is RSA ? "RS256" : $"ES{HashBits}";

    int HashBits => key is RSA ? 256 : Math.Min(key.KeySize, 512);

    /// <summary>
    /// Two keys, so that every reader of the Secret finds one: cert-manager takes the first block, which must be RSA,
    /// and earlier releases skip that block and need P-256.
    /// </summary>
    public static string NewPem()
    {
        using var rsa = RSA.Create(2048);
        using var curve = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return $"{rsa.ExportRSAPrivateKeyPem()}\n{curve.ExportECPrivateKeyPem()}\n";
    }

    /// <summary>Of two keys the elliptic one counts, as in earlier releases. Null if there is no usable key.</summary>
    public static AccountKey? Import(string pem) => Import(ECDsa.Create(), pem) ?? Import(RSA.Create(), pem);

    public byte[] Sign(byte[] input) =>
        key is RSA rsa
            ? rsa.SignData(input, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1)
            : ((ECDsa)key).SignData(input, new HashAlgorithmName($"SHA{HashBits}"));

    public bool Verify(byte[] input, byte[] signature) =>
        key is RSA rsa
            ? rsa.VerifyData(input, signature, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1)
            : ((ECDsa)key).VerifyData(input, signature, new HashAlgorithmName($"SHA{HashBits}"));

    /// <summary>PKCS #1 or SEC 1, since lego reads no PKCS #8.</summary>
    public string ToPem() => key is RSA rsa ? rsa.ExportRSAPrivateKeyPem() : ((ECDsa)key).ExportECPrivateKeyPem();

    /// <summary>With its members in the order of a thumbprint (RFC 7638).</summary>
    public JsonObject ToJwk()
    {
        if (key is RSA rsa && rsa.ExportParameters(includePrivateParameters: false) is var numbers)
            return new()
            {
                ["e"] = Base64Url.EncodeToString(numbers.Exponent),
                ["kty"] = "RSA",
                ["n"] = Base64Url.EncodeToString(numbers.Modulus),
            };
        var point = ((ECDsa)key).ExportParameters(includePrivateParameters: false).Q;
        return new()
        {
            ["crv"] = $"P-{key.KeySize}",
            ["kty"] = "EC",
            ["x"] = Base64Url.EncodeToString(point.X),
            ["y"] = Base64Url.EncodeToString(point.Y),
        };
    }

    public void Dispose() => key.Dispose();

    static AccountKey? Import(AsymmetricAlgorithm key, string pem)
    {
        try
        {
            key.ImportFromPem(pem);
            if (key is RSA or { KeySize: 256 or 384 or 521 })
                return new(key);
        }
        catch (Exception other) when (other is ArgumentException or CryptographicException)
        {
            // It is not of this algorithm.
        }

        key.Dispose();
        return null;
    }
}
