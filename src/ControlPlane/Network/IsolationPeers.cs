using System.Runtime.CompilerServices;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Policies;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Policies;
using Orchestrator.ServerCore.Peering;

namespace Orchestrator.ControlPlane.Network;

/// <summary>The addresses that isolated pods may reach, which nodes get beside the stored policies.</summary>
static class IsolationPeers
{
    // The feeds of all nodes ask for the same state.
    static readonly ConditionalWeakTable<ClusterState, Dictionary<ResourceKey, NetworkPolicy>> Known = [];

    /// <returns>Each policy that differs between the states; null for one that is gone.</returns>
    public static IEnumerable<(ResourceKey Key, NetworkPolicy? Policy)> Changed(ClusterState? known, ClusterState state)
    {
        var (before, after) = (known is null ? [] : Of(known), Of(state));
        return from key in before.Keys.Union(after.Keys)
            let policy = after.GetValueOrDefault(key)
            where policy is null || !before.TryGetValue(key, out var old) || !IsSame(old, policy)
            select (key, policy);
    }

    static bool IsSame(NetworkPolicy old, NetworkPolicy policy) =>
        (old.Status.Egress[0], policy.Status.Egress[0]) is var (was, now)
        && was.Addresses.SequenceEqual(now.Addresses)
        && was.Named.Select(Endpoint).SequenceEqual(now.Named.Select(Endpoint));

    static (string, int) Endpoint(NamedPortAddresses server) => (server.Addresses[0], server.Port);

    static Dictionary<ResourceKey, NetworkPolicy> Of(ClusterState state) =>
        Known.GetValue(state, static each =>
            CopyIsolation.Peers(each, () => Api(each)).ToDictionary(policy => policy.Key)
        );

    /// <summary>Not from the Service, whose restored endpoints are the original's until a controller replaces them.</summary>
    static IEnumerable<NamedPortAddresses> Api(ClusterState state) =>
        from server in ServerInfo.All(state)
        let api = new Uri(server.Api)
        where api.HostNameType == UriHostNameType.IPv4
        select new NamedPortAddresses { Port = api.Port, Addresses = [api.Host] };
}
