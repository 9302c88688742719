using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Orchestrator.Testing;

/// <summary>A stranger's certificate that says where its issuer is to be fetched, and the place that it names.</summary>
public sealed class BaitCertificate : IDisposable
{
    readonly TcpListener _place = new(IPAddress.Loopback, 0);

    public BaitCertificate()
    {
        _place.Start();
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=stranger", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509AuthorityInformationAccessExtension(ocspUris: null, [$"http://{_place.LocalEndpoint}/issuer.cer"]));
        var now = DateTimeOffset.UtcNow;
        using var signed = request.Create(new X500DistinguishedName("CN=unknown"), X509SignatureGenerator.CreateForECDsa(key), now.AddHours(-1), now.AddHours(1), [1]);
        Context = SslStreamCertificateContext.Create(signed.CopyWithPrivateKey(key), null, offline: true);
    }

    public SslStreamCertificateContext Context { get; }

    /// <summary>Whether anybody has come for the issuer.</summary>
    public bool WasTaken => _place.Pending();

    public void Dispose() => _place.Dispose();
}
