using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Nodes;

namespace Orchestrator.Reconcile.Routes;

/// <summary>The addresses in the status of Ingresses and Gateways, which tools such as external-dns publish.</summary>
static class IngressAddresses
{
    public static IEnumerable<string> Of(ClusterState state) => Of(state, onlyLive: true);

    /// <summary>With those of nodes that are down, so that it does not change with their health.</summary>
    public static IEnumerable<string> Configured(ClusterState state) => Of(state, onlyLive: false);

    static IEnumerable<string> Of(ClusterState state, bool onlyLive)
    {
        var vips = VirtualIp.All(state).Where(vip => vip.HasIngress).Select(vip => vip.Address).Distinct().ToList();
        return (vips.Count > 0 ? vips : OfNodes(state, onlyLive)).Order(StringComparer.Ordinal);
    }

    // If none is live, the fault may be the control plane's, and an empty list would delete the sites' DNS records.
    static IEnumerable<string> OfNodes(ClusterState state, bool onlyLive)
    {
        var all = state
            .All<Node>(Node.KindName)
            .Where(node => node.Metadata.Labels.ContainsKey(Node.IngressRole))
            .ToList();
        var live = all.FindAll(node => node.Serves());
        return (onlyLive && live.Count > 0 ? live : all).Select(node => node.Status.InternalIp()).OfType<string>();
    }
}
