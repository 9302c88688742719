using System.Net;
using Grpc.Core;
using Orchestrator.Daemon.Server;
using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeHost.Hosting;

namespace Orchestrator.Daemon.Preflight;

/// <summary>Tests how the cluster's network fits beside this machine's routes, ports and firewall.</summary>
static class HostNetworkCheck
{
    const string Area = "routes";

    public static async Task<List<CheckResult>> RunAsync(ServerSettings settings, CancellationToken cancel)
    {
        if (settings is not { Agent: true, CniConfigurations: null } || !Environment.IsPrivilegedProcess)
            return [.. await FirewallCheck.RunAsync(settings, pods: null, cancel)];
        var reported = (
            await Task.WhenAll(settings.Join.Select(server => ClusterCidrAsync(server, cancel)))
        ).FirstOrDefault(each => each is not null);
        RangeConflicts conflicts = new();
        var (pods, isNew) = (reported ?? settings.ClusterCidr, settings is { Server: true, Join: [] });
        var conflict = conflicts.OfPods(pods, isNew);

        // The firewall's remedy must name the range that the first remedy leads to.
        var tested =
            conflict is not { IsFatal: true } ? pods
            : isNew ? conflicts.FreeRange()
            : null;
        if (conflict is not null && reported is null && !settings.Server)
            conflict = new($"unless the cluster has another, {conflict.Message}", IsFatal: false);
        List<CheckResult> results =
        [
            CheckResult.Of(Area, conflict, $"the pod CIDR {pods} is free"),
            CheckResult.Of(Area, conflicts.OfServices(), "the Service CIDR is free"),
        ];
        if (!settings.UsesWireGuard && NetworkProbe.TryTunnelPort() is { } taken)
            results.Add(
                CheckResult.Fail("tunnel", $"{taken}; stop it, or on all servers pass `--pod-encryption wireguard`")
            );
        return [.. results, .. await FirewallCheck.RunAsync(settings, tested, cancel)];
    }

    static async Task<IPNetwork?> ClusterCidrAsync(string server, CancellationToken cancel)
    {
        try
        {
            return IPNetwork.TryParse(
                (await Joining.DescribeAsync(Joining.AddressOf(server), cancel)).ClusterCidr,
                out var range
            )
                ? range
                : null;
        }
        catch (Exception failure) when (failure is RpcException or StartException)
        {
            return null; // the test of the servers reports it
        }
    }
}
