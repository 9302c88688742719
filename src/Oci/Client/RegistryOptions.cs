namespace Orchestrator.Oci.Client;

/// <summary>How registries outside the cluster are reached.</summary>
public sealed record RegistryOptions
{
    /// <summary>Hosts (host or host:port) spoken to in plain HTTP. Loopback addresses always are allowed it.</summary>
    public IReadOnlySet<string> Insecure { get; init; } = new HashSet<string>();

    /// <summary>A <see cref="DockerConfig"/> file. It is read for each pull, because some passwords last only hours.</summary>
    public string? AuthFile { get; init; }

    /// <summary>Tried in order before the registry itself.</summary>
    public IReadOnlyList<RegistryMirror> Mirrors { get; init; } = [];

    /// <summary>Private CAs and client certificates: see <see cref="RegistryCertificates"/>.</summary>
    public string? CertificateDirectory { get; init; }

    /// <summary>Where the name "docker.io" is served: its API has another host than its name.</summary>
    public string DockerIoHost { get; init; } = "registry-1.docker.io";

    /// <summary>
    /// Says what is at an address that only a configured registry may have; null for any other. It also gets whether the
    /// port is the scheme's default.
    /// </summary>
    public Func<System.Net.IPAddress, bool, string?>? DescribeProtected { get; init; }

    public Contracts.Dialing.Dialer Dialer { get; init; } = Contracts.Dialing.Dialer.External;

    /// <summary>Where a node records its pulls.</summary>
    public Contracts.Outcomes.OutcomeLog? Outcomes { get; init; }

    internal bool IsPlain(string host)
    {
        if (Insecure.Contains(host))
            return true;
        var name = host.LastIndexOf(':') is > 0 and int colon && !host.EndsWith(']') ? host[..colon] : host;
        return name == "localhost" || (System.Net.IPAddress.TryParse(name, out var address) && System.Net.IPAddress.IsLoopback(address));
    }

    /// <summary>A registry that any user can name must not send the node to its own loopback for a token.</summary>
    public bool AllowsPlainTokenServer(Uri registry, string server) =>
        Insecure.Contains(server)
        || (registry.Scheme == Uri.UriSchemeHttp && server == registry.Authority)
        || (IsPlain(server) && IsPlain(registry.Authority));

    internal bool HasCertificates(string host) =>
        CertificateDirectory is not null && Directory.Exists(Path.Combine(CertificateDirectory, host));

    internal Uri BaseOf(string registry)
    {
        var host = registry == "docker.io" ? DockerIoHost : registry;
        // A loopback registry that has certificates of its own speaks TLS.
        return new Uri($"{(Insecure.Contains(host) || (IsPlain(host) && !HasCertificates(host)) ? "http" : "https")}://{host}/v2/");
    }
}
