using Orchestrator.Contracts;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Outcomes;
using Orchestrator.Model.State;
using Orchestrator.ServerCore.Peering;

namespace Orchestrator.ControlPlane.Servers;

/// <summary>What one server finds wrong with the virtual IP.</summary>
static class VipProblems
{
    /// <param name="leader">The Raft endpoint of the leader that it hears.</param>
    /// <param name="status">Null if its edge process does not respond.</param>
    public static IEnumerable<string> Of(ClusterState state, string self, string vip, string? leader, VipStatus? status)
    {
        if (status is not { Failure: "" })
            yield return $"{self} can't hold the virtual IP {vip}: {status?.Failure ?? "its edge process does not respond"}";
        if (status is { Holder: "", Failure: "" } or { Holder: "", Peers.Count: > 0 })
            yield return $"no server holds the virtual IP {vip}; see the servers' logs";
        foreach (var server in status?.Unreachable ?? [])
            yield return $"{server.Name}{DependencyChecks.ServerBlocked} on TCP {string.Join(", ", server.Ports)}, so the virtual IP {vip} goes to another server; check its firewall";

        var servers = ServerInfo.All(state).Where(server => server.Vip is not null).ToList();
        if (servers.DistinctBy(server => server.Vip?.Address).Count() > 1)
            yield return $"the servers have different virtual IPs: {string.Join(", ", servers.Select(server => $"{server.Name} {server.Vip?.Address}"))}; give all the same --vip";
        else if (
            servers.Find(server => server.Raft == leader && server.Name != self) is { } live
            && status?.Peers.Contains(live.Name) == false
        )
            yield return $"{self} gets no heartbeats from {live.Name}, so both may hold the virtual IP {vip}; allow UDP port {new Uri(live.Api).Port} between the servers";

        if (
            servers.Find(server => server.Name == status?.Holder) is { Vip.HasIngress: false } holder
            && servers.Exists(server => server.Vip is { HasIngress: true })
        )
            yield return $"no site is served at the virtual IP {vip}: its holder {holder.Name} runs no ingress";
        if (state.All<Node>(Node.KindName).FirstOrDefault(node => node.Status.InternalIp() == vip) is { } owner)
            yield return $"the virtual IP {vip} is also the address of node {owner.Name}; choose a free one";
    }
}
