using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;

namespace Orchestrator.Ingress.Tls;

/// <summary>For handshakes without a server name, or with one that has no certificate.</summary>
sealed partial class DefaultCertificate(IngressOptions options, TimeProvider clock, ILogger<DefaultCertificate> log)
{
    public const string Subject = "CN=orchd default certificate";

    readonly Lock _lock = new();
    (DateTime, DateTime)? _read;
    Site? _site;

    /// <summary>Null if such handshakes are rejected. Files are read again when they change.</summary>
    public Site? Get()
    {
        if (options.StrictSni)
            return null;
        lock (_lock)
        {
            if (options.DefaultCertificateFile is { } chain)
                Reload(chain, options.DefaultKeyFile ?? chain);
            return _site ??= SiteOf(SelfSigned());
        }
    }

    static Site SiteOf(SslStreamCertificateContext certificate) => new("", certificate) { IsDefault = true };

    // Of the link's target: certbot and mounted Secrets renew by switching links.
    static DateTime ModifiedAt(string path) =>
        File.GetLastWriteTimeUtc(File.Exists(path) ? File.ResolveLinkTarget(path, true)?.FullName ?? path : path);

    void Reload(string chain, string key)
    {
        try
        {
            var times = (ModifiedAt(chain), ModifiedAt(key));
            if (_read == times)
                return;
            _read = times;
            _site = SiteOf(CertificateChains.Load(File.ReadAllText(chain), File.ReadAllText(key)));
        }
        catch (Exception failure)
            when (failure is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
        {
            LogUnusable(chain, failure.Message);
        }
    }

    // RSA, because some load balancers offer their targets no ECDSA suite.
    SslStreamCertificateContext SelfSigned()
    {
        using var key = RSA.Create(2048);
        CertificateRequest request = new(Subject, key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        SubjectAlternativeNameBuilder names = new();
        names.AddDnsName("ingress.invalid");
        request.CertificateExtensions.Add(names.Build());
        using var made = request.CreateSelfSigned(clock.GetUtcNow().AddDays(-1), clock.GetUtcNow().AddYears(10));
        return CertificateChains.Load(made.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem());
    }

    [LoggerMessage(
        3013,
        LogLevel.Warning,
        "The default certificate {File} can't be loaded, so the previous one stays: {Problem}"
    )]
    partial void LogUnusable(string file, string problem);
}
