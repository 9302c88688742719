using Orchestrator.Model.Nodes;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Services;

/// <summary>
/// Chooses the node that answers for a service's addresses on the link: one that is ready and has a link with them and, where the service wants to keep clients' addresses, a pod of it. It stays while that holds.
/// Where no node is known to have such a link, any may be chosen; and one that has not told of its link, as old agents don't, always may.
/// </summary>
sealed class AnnouncingNodes
{
    readonly ClusterState _state;

    // Nodes with the same networks are one link; there are few, however many nodes there are.
    readonly List<(List<AddressSpan> Networks, List<string> Nodes)> _links;

    public AnnouncingNodes(ClusterState state, IEnumerable<Node> nodes)
    {
        _state = state;
        _links =
        [
            .. from node in nodes
               where node.IsReady() && !node.Metadata.Labels.ContainsKey(Node.ExcludedFromLoadBalancers)
               group node by string.Join(' ', node.Status.Networks) into link
               select (link.First().Status.Networks.Select(AddressSpan.Parse).OfType<AddressSpan>().ToList(), link.Select(static node => node.Name).ToList()),
        ];
    }

    /// <summary>Null when there is none.</summary>
    public string? For(Service service, IReadOnlyList<string> addresses)
    {
        var numbers = addresses.Select(AddressSpan.NumberOf).OfType<UInt128>().ToList();
        var links = _links;
        if (service.Spec.ExternalTrafficPolicy == TrafficPolicy.Local && WithPods(service) is var serving)
            links = [.. links.Select(link => (link.Networks, Nodes: link.Nodes.FindAll(serving.Contains))).Where(static link => link.Nodes.Count > 0)];
        foreach (var allows in numbers.Select(number => MetalLb.AnnouncersOf(_state, number)).OfType<Func<Node, bool>>())
        {
            var allowed = _state.All<Node>(Node.KindName).Where(allows).Select(static node => node.Name).ToHashSet();
            links = [.. links.Select(link => (link.Networks, Nodes: link.Nodes.FindAll(allowed.Contains))).Where(static link => link.Nodes.Count > 0)];
        }

        var most = links.Select(OnLink).DefaultIfEmpty().Max();
        var able = links.Where(link => link.Networks.Count == 0 || OnLink(link) == most).SelectMany(static link => link.Nodes);
        return service.Status.AnnouncedBy is { } before && able.Contains(before) ? before : able.OrderByDescending(node => Weight(addresses[0], node)).ThenBy(static node => node, StringComparer.Ordinal).FirstOrDefault();

        int OnLink((List<AddressSpan> Networks, List<string> Nodes) link) => numbers.Count(number => link.Networks.Exists(network => network.Contains(number)));
    }

    HashSet<string> WithPods(Service service) =>
    [
        .. from endpoint in EndpointSliceReconciler.Taking([.. _state.In<EndpointSlice>(EndpointSlice.KindName, service.Namespace).Where(slice => slice.Service == service.Name).SelectMany(static slice => slice.Endpoints)], static each => each)
           select endpoint.NodeName into node
           where node is not null
           select node,
    ];

    // Rendezvous hashing: when a node goes, only its own addresses move. FNV-1a, 32 bits: the same on every server.
    static uint Weight(string address, string node) => $"{address}/{node}".Aggregate(2166136261u, static (hash, letter) => (hash ^ letter) * 16777619u);
}
