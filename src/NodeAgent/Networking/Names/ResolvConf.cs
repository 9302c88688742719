using System.Net;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;

namespace Orchestrator.NodeAgent.Networking.Names;

/// <summary>What a resolver is told: whom to ask, which domains to try, and how. Source: resolv.conf(5).</summary>
sealed record ResolvConf(IReadOnlyList<string> Nameservers, IReadOnlyList<string> Searches, IReadOnlyList<string> Options)
{
    /// <summary>What glibc asks; further ones it leaves out.</summary>
    const int MaxNameservers = 3;

    /// <summary>The kubelet's limits. Some resolvers abort on a longer list or domain.</summary>
    const int MaxSearches = 32, MaxSearchLength = 2048, MaxDomainLength = 253;

    /// <summary>A name with fewer dots is tried below the search domains first: enough for the name of a service with its port. Upstream's choice.</summary>
    const string Ndots = "ndots:5";

    public static ResolvConf Empty { get; } = new([], [], []);

    /// <summary>Reads a host's file and normalizes it as the kubelet does. With the search domain ".", musl resolves nothing.</summary>
    public static ResolvConf Parse(string text)
    {
        var read = Empty;
        foreach (var line in text.Split('\n'))
        {
            read = line.Split('#', ';')[0].Split((char[])[' ', '\t', '\r'], StringSplitOptions.RemoveEmptyEntries) switch
            {
                ["nameserver", var server, ..] when AddressOf(server) is not null => read with { Nameservers = [.. read.Nameservers.Union([server])] },
                ["search" or "domain", .. var domains] => read with { Searches = [.. domains.Select(domain => domain.TrimEnd('.')).Where(domain => domain.Length > 0).Distinct()] }, // the last one counts
                ["options", .. var options] => read with { Options = Merged(read.Options, options) },
                _ => read,
            };
        }

        return read;
    }

    /// <summary>A pod's own. Source: Kubernetes "DNS for Services and Pods".</summary>
    /// <param name="ours">Where the cluster's names are answered for pods of this node; null where there is nobody.</param>
    /// <param name="host">The machine's own.</param>
    public static ResolvConf For(Pod pod, string? ours, ResolvConf host)
    {
        var chosen = pod.Spec.DnsPolicy switch
        {
            DnsPolicy.None => Empty,
            DnsPolicy.Default => host,
            DnsPolicy.ClusterFirst when pod.Spec.HostNetwork => host,
            _ when ours is null => host,
            _ => new ResolvConf([ours], [.. ClusterSearches(pod.Namespace).Union(host.Searches)], [Ndots]),
        };

        // The host's loopback and links do not exist in a pod's own network; the node's server forwards there.
        if (!pod.Spec.HostNetwork && ours is not null && pod.Spec.DnsPolicy != DnsPolicy.None)
            chosen = chosen with { Nameservers = [.. chosen.Nameservers.Select(server => IsHostOnly(server) ? ours : server).DefaultIfEmpty(ours).Distinct()] };
        return pod.Spec.DnsConfig is { } more ? chosen.With(more) : chosen;
    }

    /// <summary>As a file has it, within the limits. A comment says if that omits something.</summary>
    public override string ToString()
    {
        var searches = Searches.Take(MaxSearches).Where(domain => domain.Length <= MaxDomainLength).ToList();
        while (string.Join(' ', searches).Length > MaxSearchLength) searches.RemoveAt(searches.Count - 1);
        return string.Concat(
            [.. Nameservers.Take(MaxNameservers).Select(server => $"nameserver {server}\n"),
            searches.Count > 0 ? $"search {string.Join(' ', searches)}\n" : "",
            Options.Count > 0 ? $"options {string.Join(' ', Options)}\n" : "",
            Nameservers.Count > MaxNameservers || searches.Count < Searches.Count ? "# Entries beyond the resolver's limits are omitted.\n" : ""]);
    }

    static string[] ClusterSearches(string home) => [$"{home}.svc.{ServiceNetwork.Domain}", $"svc.{ServiceNetwork.Domain}", ServiceNetwork.Domain];

    static IPAddress? AddressOf(string server) => IPAddress.TryParse(server.Split('%')[0], out var address) ? address : null;

    static bool IsHostOnly(string server) =>
        AddressOf(server) is { } address && (IPAddress.IsLoopback(address) || address.IsIPv6LinkLocal || address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any));

    /// <summary>The last option of a name counts.</summary>
    static string[] Merged(IEnumerable<string> options, IEnumerable<string> later) =>
        [.. options.Concat(later).Reverse().DistinctBy(option => option.Split(':')[0]).Reverse()];

    ResolvConf With(PodDnsConfig more)
    {
        var named = more.Options.Select(option => option.Value is { Length: > 0 } value ? $"{option.Name}:{value}" : option.Name).ToList();
        return new ResolvConf(
            [.. Nameservers.Union(more.Nameservers)],
            [.. Searches.Union(more.Searches)],
            Merged(Options, named));
    }
}
