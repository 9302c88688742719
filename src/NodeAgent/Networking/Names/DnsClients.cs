using System.Net;
using System.Text;
using Orchestrator.Contracts;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Networking.Names;

/// <summary>A pod that has names or DNS servers of its own.</summary>
/// <param name="Project">Empty if it belongs to no Compose project.</param>
/// <param name="Servers">For outside names, with commas between; empty for the node's.</param>
sealed record DnsClient(string Namespace, string Project, IReadOnlyList<string> Networks, string Servers);

/// <summary>
/// Tells the DNS server, which runs in another process, who is behind an address. The pod's endpoints would come too
/// late for its first query. Each address links to a file of its pod, so the entry ends with the pod.
/// </summary>
sealed class DnsClients(string runDirectory)
{
    /// <summary>Docker's embedded DNS server, which configurations of nginx and HAProxy name.</summary>
    const string DockerResolver = "127.0.0.11";

    readonly string _directory = Path.Combine(runDirectory, "dns-clients");

    /// <summary>Null for any other client.</summary>
    public DnsClient? Find(IPAddress address)
    {
        try
        {
            return
                new FileInfo(Path.Combine(_directory, $"{address}")).LinkTarget is { } file
                && File.Exists(file)
                && File.ReadAllText(file).Split('\t') is [var home, var project, var networks, var servers, ..]
                ? new(home, project, networks.Split(',', StringSplitOptions.RemoveEmptyEntries), servers)
                : null;
        }
        catch (IOException gone) when (gone is FileNotFoundException or DirectoryNotFoundException)
        {
            return null; // the pod has just ended
        }
    }

    /// <summary>Call it before the pod's first container starts.</summary>
    /// <param name="podDirectory">Is deleted with the pod.</param>
    public async Task AddAsync(
        Pod pod,
        IPAddress address,
        string podDirectory,
        NetworkNamespace network,
        IPAddress nameServer,
        CancellationToken cancel
    )
    {
        var project = pod.Metadata.Labels.GetValueOrDefault(ComposeNetworks.ProjectLabel);
        // The node sends the queries, so the container's loopback is its address.
        var servers = string.Join(
            ',',
            NodeAccess
                .DnsServersOf(pod.Metadata.Annotations)
                .Select(server => IPAddress.IsLoopback(server) ? address : server)
        );
        if (project is null && servers.Length == 0)
            return;
        var (file, link) = (
            Path.Combine(podDirectory, "dns-client"),
            Path.Combine(PrivateDirectory.Make(_directory), $"{address}")
        );
        DurableFile.Replace(
            file,
            Encoding.UTF8.GetBytes(
                $"{pod.Namespace}\t{project}\t{string.Join(',', ComposeNetworks.Of(pod))}\t{servers}"
            )
        );
        File.Delete(link);
        File.CreateSymbolicLink(link, file);
        if (project is not null)
            await ForwardDockerResolverAsync(network, nameServer, cancel);
    }

    /// <summary>The guard keeps route_localnet from opening the pod's loopback to others (CVE-2020-8558).</summary>
    static async Task ForwardDockerResolverAsync(
        NetworkNamespace network,
        IPAddress nameServer,
        CancellationToken cancel
    )
    {
        const string Table = "orch_dns";
        var rules = $$"""
            {{NftFamily.Ipv4.Without(Table)}}table ip {{Table}} {
                chain guard { type filter hook prerouting priority raw; iif != lo ip daddr 127.0.0.0/8 drop; iif != lo ip saddr 127.0.0.0/8 drop; }
                chain query { type nat hook output priority -100; ip daddr {{DockerResolver}} meta l4proto { tcp, udp } th dport {{NameServer.Port}} dnat to {{nameServer}}; }
                chain source { type nat hook postrouting priority srcnat; ip saddr 127.0.0.0/8 ip daddr {{nameServer}} masquerade; }
            }

            """;
        await Nft.RunAsync(network, rules, cancel);
        network.Run(() => KernelSetting.Write("/proc/sys/net/ipv4/conf/all/route_localnet", "1"));
    }
}
