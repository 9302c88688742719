using System.Net;
using System.Net.Sockets;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Nodes;
using Orchestrator.ServerCore.Leading;
using Orchestrator.ServerCore.Security;

namespace Orchestrator.ControlPlane.Mesh;

/// <summary>Allocates and frees the pod CIDRs of ingresses without an agent.</summary>
static class MemberCidrs
{
    /// <summary>Without those that were removed, became nodes, or lost their CIDR to a node under an older leader.</summary>
    public static List<NetworkMember> Current(ClusterState state) =>
        [
            .. NetworkMember
                .All(state)
                .Where(member =>
                    MemberRecord.Of(state, member.Name) is not { Removed: not null }
                    && !NodesOf(state)
                        .Any(node =>
                            node.Spec.PodCidr is { } cidr && (cidr == member.PodCidr || node.Name == member.Name)
                        )
                ),
        ];

    /// <summary>Those that are listed beside the nodes.</summary>
    public static List<NetworkMember> Routed(ClusterState state) =>
        Current(state).FindAll(member => member.PodCidr is not null && !IsNode(state, member.Name));

    /// <returns>The write for a report, mostly none; and why the caller can't join the network, if so.</returns>
    public static (Operation? Write, string? Problem) Decide(
        ClusterState state,
        Identity caller,
        NetworkMemberReport report,
        IPNetwork cluster
    )
    {
        // A server that once had --agent goes on with its node's CIDR. An ingress must not get a node's traffic.
        if (IsNode(state, caller.Name))
            return (
                null,
                caller.Purpose == Purpose.Server ? null : "a node has its name; join it under another --name"
            );
        if (!IPAddress.TryParse(report.Address, out var address) || !IsRoutable(state, address))
            return (null, "nodes can't route to its address; set --advertise to an IPv4 address that they reach");
        if (report.Mode == NetworkMemberMode.Unspecified)
            return (null, null);

        var members = Current(state);
        var needsCidr = report.Mode == NetworkMemberMode.Managed;
        var cidr = needsCidr ? members.Find(each => each.Name == caller.Name)?.PodCidr ?? Free() : null;
        NetworkMember member = new(caller.Name, $"{address}", cidr, report.Mode == NetworkMemberMode.Shared);
        return (
            Store(state, members.Where(each => each.Name != caller.Name).Append(member)),
            needsCidr && cidr is null ? $"no pod CIDR is left in {cluster}; remove a machine" : null
        );

        // From the end: nodes are served from the start, also by a release that knows no members.
        string? Free() =>
            NodeCidrs
                .Ranges(cluster)
                .Except(NodesOf(state).Select(node => node.Spec.PodCidr).Concat(members.Select(each => each.PodCidr)))
                .LastOrDefault();
    }

    /// <returns>Null if no stored member is outdated.</returns>
    public static Operation? Prune(ClusterState state) => Store(state, Current(state));

    /// <returns>Null if there is no such member.</returns>
    public static Operation? Remove(ClusterState state, string name) =>
        Store(state, NetworkMember.All(state).Where(each => each.Name != name));

    static Operation? Store(ClusterState state, IEnumerable<NetworkMember> members)
    {
        var sorted = members.OrderBy(each => each.Name, StringComparer.Ordinal).ToList();
        return sorted.SequenceEqual(NetworkMember.All(state))
            ? null
            : state.Put(NetworkMember.RecordKey.Name, sorted, ControlPlaneJson.Default.ListNetworkMember);
    }

    // Every node will send packets there.
    static bool IsRoutable(ClusterState state, IPAddress address) =>
        !LocalAddresses.Contain(address)
        && (
            address.AddressFamily == AddressFamily.InterNetwork
            || NodesOf(state).Any(node => node.Status.InternalIp()?.Contains(':') == true)
        );

    static bool IsNode(ClusterState state, string name) => state.Find<Node>(Node.KindName, "", name) is not null;

    static IEnumerable<Node> NodesOf(ClusterState state) => state.All<Node>(Node.KindName);
}
