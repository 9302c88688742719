using System.CommandLine;
using System.Globalization;
using System.Text.RegularExpressions;
using Orchestrator.Cli.Connection;
using Orchestrator.Compose.Deploy;

namespace Orchestrator.Cli.Commands.Applications.Deploy;

/// <summary>The flags of <c>orch deploy</c> that later runs remember.</summary>
sealed partial class DeployFlags
{
    const int MaxSeconds = 3600;

    readonly Option<string[]> _hosts = new("--host")
    {
        Description =
            "the site's host name, with :PORT if the ingress has another; may be repeated. none for no site, or for Traefik's labels",
    };
    readonly Option<string[]> _redirects = new("--redirect")
    {
        Description =
            "a host that redirects to the first one, such as www.example.com; may be repeated. none removes them",
    };
    readonly Option<bool?> _public = new("--public") { Description = "with --preview: ask for no login" };
    readonly Option<string> _service = new("--service")
    {
        Description = "the service behind the host, if the file does not tell",
    };
    readonly Option<int?> _port = new("--port")
    {
        Description = "the port that it listens on, if neither the file nor the image tells",
    };
    readonly Option<string> _issuer = new("--issuer")
    {
        Description =
            "the ClusterIssuer or Issuer of the certificate, or none for plain HTTP; by default the cluster's, else Let's Encrypt",
    };
    readonly Option<string> _timeout = new("--timeout")
    {
        Description = "how long a new container may take to respond; 60s by default",
    };
    readonly Option<string> _monitor = new("--monitor")
    {
        Description = "how long errors or a crash still take a new release back; 20s by default, 0 for not at all",
    };

    public Option<bool?> AllowInternet { get; } =
        new("--allow-internet")
        {
            Description = "with --preview: let it connect to public addresses, if you administer the cluster",
        };

    /// <summary>Those that need <c>--preview</c>.</summary>
    public IReadOnlyList<Option> OfPreviews => [_public, AllowInternet];

    public IReadOnlyList<Option> All =>
        [_hosts, _redirects, _service, _port, _issuer, _timeout, _monitor, .. OfPreviews];

    /// <summary>Reads hosts for <see cref="DeploySettings.Redirects"/>; <c>none</c> stands for no host.</summary>
    /// <exception cref="CliException">One is invalid.</exception>
    public static IReadOnlyList<string> Redirects(IReadOnlyList<string> given) =>
        given is ["none"]
            ? []
            :
            [
                .. given
                    .Select(text =>
                        text.ToLowerInvariant() is [not '*', ..] and not "none" and var host
                        && HostAndPort().Match(host).Groups[1].Value == host
                            ? host
                            : throw new CliException(
                                $"a redirect takes DNS names such as www.example.com, without a scheme, a port or a wildcard, or only none; not \"{text}\""
                            )
                    )
                    .Distinct(),
            ];

    public bool ChoosesService(ParseResult parsed) => parsed.GetValue(_service) is not null;

    public string? Issuer(ParseResult parsed) => parsed.GetValue(_issuer);

    /// <exception cref="CliException">A value is invalid.</exception>
    public DeploySettings Over(DeploySettings stored, ParseResult parsed, bool isPreview)
    {
        var settings = stored with
        {
            Service = parsed.GetValue(_service) ?? stored.Service,
            Port = parsed.GetValue(_port) ?? stored.Port,
            IsPublic = parsed.GetValue(_public) ?? stored.IsPublic,
            TimeoutSeconds = Seconds(parsed, _timeout, least: 1) ?? stored.TimeoutSeconds,
            MonitorSeconds = Seconds(parsed, _monitor, least: 0) ?? stored.MonitorSeconds,
        };
        if (settings.Port is < 1 or > ushort.MaxValue)
            throw new CliException("--port takes a number from 1 to 65535");
        if (parsed.GetValue(_redirects) is [_, ..] redirects)
            settings = isPreview
                ? throw new CliException("a preview has no redirects, so it takes no --redirect")
                : settings with
                {
                    Redirects = Redirects(redirects),
                };
        if (parsed.GetValue(_hosts) is not [_, ..] given)
            return settings;
        if (given is ["none"])
            return settings with { Hosts = [], PreviewHost = null, HasNoSite = true };
        var hosts = given.Select(Host).ToList();
        if (hosts[0].Name.StartsWith('*'))
            throw new CliException("the first --host can't be a wildcard, since it is the address to test");
        settings = settings with { PublicPort = hosts[0].Port, HasNoSite = false };
        if (!isPreview)
            return settings with { Hosts = [.. hosts.Select(each => each.Name).Distinct()] };
        return hosts is not [var (only, _)] ? throw new CliException("a preview takes one --host")
            : stored.Hosts.Concat(stored.Redirects).Contains(only) && stored.PreviewHost != only
                ? throw new CliException($"{only} is production's host; a preview needs its own")
            : settings with { PreviewHost = only };
    }

    static (string Name, int? Port) Host(string text) =>
        HostAndPort().Match(text.ToLowerInvariant()) is { Success: true, Groups: var groups }
        && (!groups[2].Success || ushort.TryParse(groups[2].Value, CultureInfo.InvariantCulture, out _))
            ? (groups[1].Value, groups[2].Success ? int.Parse(groups[2].Value, CultureInfo.InvariantCulture) : null)
            : throw new CliException(
                $"--host takes a DNS name such as shop.example.com, without a scheme or a path, and not \"{text}\""
            );

    static int? Seconds(ParseResult parsed, Option<string> option, int least) =>
        parsed.GetValue(option) is not { } text ? null
        : Math.Ceiling(Spans.Read(text).TotalSeconds) is var seconds && seconds >= least && seconds <= MaxSeconds
            ? (int)seconds
        : throw new CliException($"{option.Name} takes {least}s to 1h");

    [GeneratedRegex(
        @"^(?![0-9.]+(?::|\z))(?=[^:]{1,200}(?::|\z))((?:\*\.)?(?:[a-z0-9](?:[-a-z0-9]{0,61}[a-z0-9])?\.)*[a-z0-9](?:[-a-z0-9]{0,61}[a-z0-9])?)(?::([1-9][0-9]{0,4}))?\z"
    )]
    private static partial Regex HostAndPort();
}
