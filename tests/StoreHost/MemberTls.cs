using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Orchestrator.Store;

namespace Orchestrator.StoreHost;

/// <summary>Mutual TLS between members that share one certificate, so that connections cost what they do in orchd.</summary>
sealed class MemberTls(string pem)
{
    readonly X509Certificate2 _certificate = X509Certificate2.CreateFromPem(pem, pem);

    public RaftTls Raft =>
        new(
            (stream, token) => SecureAsync(stream, tls => tls.AuthenticateAsServerAsync(Server, token)),
            (stream, token) => SecureAsync(stream, tls => tls.AuthenticateAsClientAsync(Client, token))
        );

    public SslServerAuthenticationOptions Server =>
        new()
        {
            ServerCertificate = _certificate,
            ClientCertificateRequired = true,
            RemoteCertificateValidationCallback = (_, shown, _, _) => _certificate.Equals(shown),
        };

    public SslClientAuthenticationOptions Client =>
        new()
        {
            TargetHost = "member",
            LocalCertificateSelectionCallback = (_, _, _, _, _) => _certificate,
            RemoteCertificateValidationCallback = (_, shown, _, _) => _certificate.Equals(shown),
        };

    /// <returns>A certificate and its key.</returns>
    public static string CreatePem()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=member", key, HashAlgorithmName.SHA256).CreateSelfSigned(
            DateTimeOffset.UtcNow.AddYears(-1),
            DateTimeOffset.UtcNow.AddYears(1)
        );
        return $"{certificate.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}";
    }

    static async Task<Stream> SecureAsync(Stream stream, Func<SslStream, Task> handshake)
    {
        SslStream secured = new(stream);
        try
        {
            await handshake(secured);
            return secured;
        }
        catch
        {
            await secured.DisposeAsync();
            throw;
        }
    }
}
