using System.CommandLine;
using System.Net;
using Orchestrator.Daemon.Server;
using Orchestrator.NodeHost.Hosting;
using Orchestrator.ServerCore;

namespace Orchestrator.Daemon.Commands;

/// <summary>Which addresses a cluster gives to its pods.</summary>
sealed class AddressOptions
{
    const string Cluster = "--cluster-cidr", Ipv6 = "--ipv6-prefix";

    readonly Option<string> _cluster = new(Cluster) { Description = "the pod CIDR, fixed when the cluster is created; the same on all servers", DefaultValueFactory = _ => ControlPlaneOptions.UsualClusterCidr.ToString() };

    readonly Option<string?> _ipv6 = new(Ipv6) { Description = "enable IPv6 for pods and services with this /48 prefix, such as the RFC 4193 prefix fd6a:52c1:90e7::/48; the same on all servers" };

    public void AddTo(Command command)
    {
        command.Options.Add(_cluster);
        command.Options.Add(_ipv6);
    }

    /// <exception cref="StartException">One is no such range.</exception>
    public ServerSettings With(ParseResult parsed, ServerSettings settings) => settings with { ClusterCidr = ClusterOf(parsed.GetValue(_cluster)!), Ipv6Prefix = Ipv6Of(parsed.GetValue(_ipv6)) }; // has a default

    static IPNetwork ClusterOf(string text) => IPNetwork.TryParse(text, out var range) && ControlPlaneOptions.IsClusterCidr(range) ? range
        : throw new StartException($"{Cluster} {text} is not a valid pod CIDR; use an IPv4 range from /10 to /22, such as 10.244.0.0/16, outside the service CIDR 10.96.0.0/16: each node gets a /24 of it");

    static IPNetwork? Ipv6Of(string? text) => text switch
    {
        null => null,
        _ when IPNetwork.TryParse(text, out var prefix) && ControlPlaneOptions.IsIpv6Prefix(prefix) => prefix,
        _ => throw new StartException($"{Ipv6} {text} is not an IPv6 /48 prefix, such as fd6a:52c1:90e7::/48"),
    };
}
