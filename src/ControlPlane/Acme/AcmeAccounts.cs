using System.Buffers.Text;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Orchestrator.ControlPlane.Leading;
using Orchestrator.Model.Certificates;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.ControlPlane.Acme;

/// <summary>The keys and the HTTP client of an issuer.</summary>
static class AcmeAccounts
{
    const int MaxResponseBytes = 1 << 20;

    static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(30);

    public static Secret? SecretOf(ClusterState state, string? name) =>
        state.Find<Secret>(Secret.KindName, Namespace.Default, name ?? "");

    /// <summary>Creates and stores the account's key if there is none.</summary>
    public static async Task<ECDsa> KeyAsync(
        ClusterState state,
        AcmeIssuer acme,
        LeaderWriter writer,
        CancellationToken token
    )
    {
        var name = acme.PrivateKeySecretRef.Name;
        var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        if (SecretOf(state, name) is { } kept)
        {
            try
            {
                key.ImportFromPem(Text(kept, SecretTypes.TlsKey));
            }
            catch (ArgumentException)
            {
                throw new AcmeException($"Secret {Namespace.Default}/{name} holds no elliptic curve key");
            }

            return key.KeySize == 256
                ? key
                : throw new AcmeException($"Secret {Namespace.Default}/{name} holds no P-256 key");
        }

        var secret = new Secret
        {
            Metadata = new ObjectMeta
            {
                Name = name,
                Namespace = Namespace.Default,
                Uid = Guid.NewGuid().ToString(),
            },
            Data = new Dictionary<string, string>
            {
                [SecretTypes.TlsKey] = Convert.ToBase64String(Encoding.UTF8.GetBytes(key.ExportPkcs8PrivateKeyPem())),
            },
        };
        return await writer.WriteAsync([new Create(secret)], CertificateLoop.Author, token) is Applied
            ? key
            : throw new AcmeException("failed to store the ACME account key");
    }

    /// <summary>Null for an issuer without an external account binding.</summary>
    public static (string KeyId, byte[] Key)? BindingOf(ClusterState state, AcmeIssuer acme)
    {
        if (acme.ExternalAccountBinding is not { KeySecretRef: var reference } binding)
            return null;
        var place = $"Secret {Namespace.Default}/{reference.Name}";
        var secret = SecretOf(state, reference.Name)
            ?? throw new AcmeException($"{place} with the key of the external account does not exist");
        var text = Text(secret, reference.Key).Trim().Replace('+', '-').Replace('/', '_');
        return Base64Url.IsValid(text)
            ? (binding.KeyID, Base64Url.DecodeFromChars(text))
            : throw new AcmeException($"{reference.Key} of {place} must be base64url, as the authority gave it");
    }

    public static HttpClient HttpClientOf(AcmeIssuer acme)
    {
        var handler = new SocketsHttpHandler { AllowAutoRedirect = false };
        if (acme.CaBundle is { } bundle)
        {
            var policy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
            };
            policy.CustomTrustStore.ImportFromPem(Encoding.UTF8.GetString(Convert.FromBase64String(bundle)));
            handler.SslOptions = new SslClientAuthenticationOptions { CertificateChainPolicy = policy };
        }

        var client = new HttpClient(handler)
        {
            Timeout = RequestTimeout,
            MaxResponseContentBufferSize = MaxResponseBytes,
        };
        client.DefaultRequestHeaders.UserAgent.ParseAdd("orchd"); // RFC 8555 requires one
        return client;
    }

    static string Text(Secret secret, string key) =>
        secret.Content().FirstOrDefault(each => each.Key == key).Value is { } bytes
            ? Encoding.UTF8.GetString(bytes)
            : throw new AcmeException($"Secret {secret.Namespace}/{secret.Name} has no key {key}");
}
