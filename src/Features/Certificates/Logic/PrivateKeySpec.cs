namespace Orchestrator.Reconcile.Certificates;

/// <summary>The key and the signature that a Certificate asks for.</summary>
public sealed class PrivateKeySpec
{
    public const string Rsa = "RSA",
        Ecdsa = "ECDSA";

    const int DefaultRsaBits = 2048;

    internal PrivateKeySpec(SpecReader spec)
    {
        var key = spec.Object("privateKey");
        Algorithm = key.OneOf("algorithm", Rsa, Ecdsa, "Ed25519");
        var standard = Algorithm == Rsa ? DefaultRsaBits : 256;
        Bits = key.Number("size") is not 0 and var size ? size : standard;
        key.Require(
            Algorithm != Rsa || (Bits is >= DefaultRsaBits and <= 8192 && Bits % 8 == 0),
            "size",
            "must be a multiple of 8 from 2048 to 8192 for RSA"
        );
        key.Require(Algorithm != Ecdsa || Bits is 256 or 384 or 521, "size", "must be 256, 384 or 521 for ECDSA");
        IsPkcs8 = key.OneOf("encoding", "PKCS1", "PKCS8") == "PKCS8";
        IsReused = key.OneOf("rotationPolicy", "Always", "Never") == "Never";
        Signature = spec.OneOf(
            "signatureAlgorithm",
            "",
            "SHA256WithRSA",
            "SHA384WithRSA",
            "SHA512WithRSA",
            "ECDSAWithSHA256",
            "ECDSAWithSHA384",
            "ECDSAWithSHA512",
            "PureEd25519"
        );
    }

    public string Algorithm { get; }

    public int Bits { get; }

    public bool IsPkcs8 { get; }

    public bool IsReused { get; }

    /// <summary>Empty leaves it to the issuer.</summary>
    public string Signature { get; }

    /// <summary>Whether generating one takes seconds.</summary>
    public bool IsSlow => Bits > DefaultRsaBits;

    internal string Canonical => $"{Algorithm} {Bits} {Signature}";
}
