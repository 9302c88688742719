using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;

namespace Orchestrator.Contracts.Security;

/// <summary>
/// Proves possession of a certificate that TLS would reject for its dates, by signing the request for its successor.
/// A replay yields only a certificate for the same new key.
/// </summary>
public static class RecoveryProof
{
    public static RecoverRequest Create(X509Certificate2 old, ECDsa newKey)
    {
        using var key = old.GetECDsaPrivateKey() ?? throw new CryptographicException("the certificate has no key");
        RecoverRequest request = new()
        {
            Certificate = ByteString.CopyFrom(old.RawDataMemory.Span),
            SigningRequest = ByteString.CopyFrom(CredentialFiles.RequestFor(newKey)),
        };
        request.Signature = ByteString.CopyFrom(key.SignData(SignedBytes(request), HashAlgorithmName.SHA256));
        return request;
    }

    public static bool IsValid(RecoverRequest request, X509Certificate2 old)
    {
        using var key = old.GetECDsaPublicKey();
        return key?.VerifyData(SignedBytes(request), request.Signature.ToByteArray(), HashAlgorithmName.SHA256) == true;
    }

    // The prefix keeps signatures of other protocols from counting.
    static byte[] SignedBytes(RecoverRequest request) =>
        [.. "orchestrator certificate recovery\0"u8, .. request.SigningRequest.Span];
}
