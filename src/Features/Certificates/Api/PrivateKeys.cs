using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Orchestrator.Model.Configuration;
using Orchestrator.Reconcile.Certificates;

namespace Orchestrator.ApiServer.Certificates;

/// <summary>Generates and encodes the keys of Certificates.</summary>
public static class PrivateKeys
{
    /// <summary>Large RSA keys take seconds each, and get one core at most.</summary>
    static readonly SemaphoreSlim SlowKeys = new(1);

    /// <exception cref="CryptographicException">The stored key must be reused, and can't be.</exception>
    public static async Task<AsymmetricAlgorithm> ForAsync(CertificatePlan plan, CancellationToken token)
    {
        var spec = plan.Spec.Key;
        if (spec.IsReused && KeyPair.Text(plan.Secret, SecretTypes.TlsKey) is { Length: > 0 } pem)
        {
            var stored = KeyPair.ImportKey(pem);
            if (KeyPair.TypeOf(stored) == (spec.Algorithm, spec.Bits))
                return stored;
            stored.Dispose();
            throw new CryptographicException(
                "the stored key does not match spec.privateKey, and rotationPolicy is Never"
            );
        }

        if (!spec.IsSlow)
            return Generate(spec);
        await SlowKeys.WaitAsync(token);
        try
        {
            return await Task
                .Factory.StartNew(() => Generate(spec), token, TaskCreationOptions.LongRunning, TaskScheduler.Default)
                .WaitAsync(token);
        }
        finally
        {
            SlowKeys.Release();
        }
    }

    public static X509SignatureGenerator SignerOf(AsymmetricAlgorithm key) =>
        key is RSA rsa
            ? X509SignatureGenerator.CreateForRSA(rsa, RSASignaturePadding.Pkcs1)
            : X509SignatureGenerator.CreateForECDsa((ECDsa)key);

    internal static (string PemLabel, byte[] Der) Encode(AsymmetricAlgorithm key, bool asPkcs8) =>
        key switch
        {
            RSA rsa when !asPkcs8 => ("RSA PRIVATE KEY", rsa.ExportRSAPrivateKey()),
            ECDsa curve when !asPkcs8 => ("EC PRIVATE KEY", curve.ExportECPrivateKey()),
            _ => ("PRIVATE KEY", key.ExportPkcs8PrivateKey()),
        };

    static AsymmetricAlgorithm Generate(PrivateKeySpec spec)
    {
        AsymmetricAlgorithm key = spec.Algorithm == PrivateKeySpec.Rsa ? RSA.Create() : ECDsa.Create();
        key.KeySize = spec.Bits;
        key.ExportSubjectPublicKeyInfo(); // a key is generated on first use
        return key;
    }
}
