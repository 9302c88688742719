using System.Net.Security;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Logging;
using Orchestrator.Contracts;
using Orchestrator.Ingress.Routing;

namespace Orchestrator.Ingress.Tls;

/// <summary>
/// The certificates that hosts are served with, chosen by the name that a client asks for. A new table takes the place of the old one between two handshakes; connections
/// go on as they are. Sources: RFC 6066 3 (the name), RFC 6125 6.4.3 (wildcards).
/// </summary>
sealed partial class Sites(TimeProvider clock, ILogger<Sites> log)
{
    volatile Table _table = Table.Empty;

    /// <summary>The certificate for a host; null when nobody has given one.</summary>
    public Site? For(string host)
    {
        host = HostNames.Shown(host);
        var sites = _table.Sites;
        if (sites.TryGetValue(host, out var exact)) return exact;
        var dot = host.IndexOf('.');
        return dot > 0 && sites.TryGetValue("*" + host[dot..], out var wildcard) ? wildcard : sites.GetValueOrDefault(""); // that of a gateway for all hosts
    }

    public void Publish(IEnumerable<SiteCertificate> certificates)
    {
        var old = _table.Read;
        Dictionary<string, Site?> read = new(StringComparer.Ordinal);
        Dictionary<string, Site> sites = new(StringComparer.OrdinalIgnoreCase);
        List<(string Host, Site Site)> optional = [];
        foreach (var certificate in certificates)
        {
            var digest = Digest(certificate);
            if (!read.TryGetValue(digest, out var site)) read[digest] = site = old.TryGetValue(digest, out var known) ? known : Read(certificate);
            if (site is null) continue;
            foreach (var host in certificate.Hosts) sites.TryAdd(HostNames.Shown(host), site);
            optional.AddRange(certificate.OptionalHosts.Where(site.IsFor).Select(host => (host, site)));
        }

        foreach (var (host, site) in optional) sites.TryAdd(HostNames.Shown(host), site);
        _table = new Table(read, sites);
    }

    Site? Read(SiteCertificate given)
    {
        try
        {
            var context = CertificateChains.Load(given.Chain.ToStringUtf8(), given.Key.ToStringUtf8());
            var certificate = context.TargetCertificate;
            if (certificate.NotAfter.ToUniversalTime() < clock.GetUtcNow()) LogExpired(log, given.Id, certificate.NotAfter.ToUniversalTime());
            return new Site(given.Id, context);
        }
        catch (Exception bad) when (bad is CryptographicException or ArgumentException)
        {
            LogUnusable(log, given.Id, bad.Message);
            return null;
        }
    }

    static string Digest(SiteCertificate given)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        hash.AppendData(Encoding.UTF8.GetBytes(given.Id));
        hash.AppendData([0]);
        hash.AppendData(given.Chain.Span);
        hash.AppendData([0]);
        hash.AppendData(given.Key.Span);
        return Convert.ToHexString(hash.GetHashAndReset());
    }

    sealed record Table(IReadOnlyDictionary<string, Site?> Read, IReadOnlyDictionary<string, Site> Sites)
    {
        public static Table Empty { get; } = new(new Dictionary<string, Site?>(), new Dictionary<string, Site>());
    }

    [LoggerMessage(3010, LogLevel.Warning, "Secret {Secret} is not a valid certificate and key, so its hosts have no TLS: {Problem}")]
    private static partial void LogUnusable(ILogger log, string secret, string problem);

    [LoggerMessage(3011, LogLevel.Warning, "The certificate in Secret {Secret} expired at {When}; clients will reject it")]
    private static partial void LogExpired(ILogger log, string secret, DateTime when);
}

/// <summary>A certificate that can be shown.</summary>
/// <param name="Id">The Secret it is from.</param>
sealed record Site(string Id, SslStreamCertificateContext Certificate)
{
    /// <summary>The <see cref="DefaultCertificate"/>, which belongs to no site.</summary>
    public bool IsDefault { get; init; }

    /// <summary>A client has sent a request after seeing it.</summary>
    public bool WasAccepted { get; set; }

    /// <summary>Whether the certificate itself names a host, as clients of today look for it.</summary>
    /// <param name="host">As clients send it.</param>
    public bool IsFor(string host) => Uri.CheckHostName(host) == UriHostNameType.Dns && Certificate.TargetCertificate.MatchesHostname(host, allowCommonName: false);
}
