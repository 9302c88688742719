using System.Net;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Model.Values;

namespace Orchestrator.Reconcile.Services;

/// <summary>
/// Keeps the <c>kube-dns</c> Service, which charts name as their resolver. On each node it leads to that node's own DNS
/// server. A user's Service of that name is left alone.
/// </summary>
public static class DnsServiceReconciler
{
    public const string Name = "kube-dns",
        SystemNamespace = "kube-system",
        UsualAddress = "10.96.0.10";

    const string OwnLabel = "orchestrator/node-dns";
    const int Port = 53;

    static readonly (string Name, PortProtocol Protocol)[] Ports =
    [
        ("dns", PortProtocol.UDP),
        ("dns-tcp", PortProtocol.TCP),
    ];

    /// <summary>The Service or its EndpointSlice.</summary>
    public static bool IsPart(Resource resource) =>
        resource is { Name: Name, Namespace: SystemNamespace } && resource.Metadata.Labels.ContainsKey(OwnLabel);

    /// <summary>A node's address on its pod network.</summary>
    public static IPAddress? GatewayOf(Node? node)
    {
        if (!IPNetwork.TryParse(node?.Spec.PodCidr, out var pods))
            return null;
        var gateway = pods.BaseAddress.GetAddressBytes();
        gateway[^1]++;
        return new(gateway);
    }

    public static IEnumerable<Operation> Decide(ClusterState state, Ids ids)
    {
        var service = state.Find<Service>(Service.KindName, SystemNamespace, Name);
        var slice = state.Find<EndpointSlice>(EndpointSlice.KindName, SystemNamespace, Name);
        if (service is null)
            return NewService(state, ids) is { } created ? [new Create(created)] : [];
        if (IsPart(service) && service.Spec.Selector.Count > 0)
            return [new Update(HandedOver(service))];
        if (slice is not null && !IsPart(slice))
            return [];
        if (!IsPart(service))
            return slice is not { Metadata.DeletionTimestamp: null } ? [] : [new Delete(slice.Key, slice.Metadata.Uid)];
        var wanted = Slice(state, slice?.Metadata ?? Metadata(ids, EndpointSlice.ServiceLabel));
        return slice is null ? [new Create(wanted)]
            : slice.SameSpecAs(wanted) ? []
            : [new Update(wanted)];
    }

    // Another DNS server was applied over ours. Its pods need not run on every node.
    static Service HandedOver(Service service) =>
        service with
        {
            Metadata = service.Metadata with
            {
                Labels = service.Metadata.Labels.Where(label => label.Key != OwnLabel).ToDictionary(),
            },
            Spec = service.Spec with { InternalTrafficPolicy = TrafficPolicy.Cluster },
        };

    static Service? NewService(ClusterState state, Ids ids)
    {
        if (
            state.Find<Namespace>(Namespace.KindName, "", SystemNamespace)?.IsBeingDeleted() != false
            || !state.All<Node>(Node.KindName).Any(node => node.Spec.PodCidr is not null)
        )
            return null;
        Service wanted = new()
        {
            Metadata = Metadata(ids, "k8s-app"),
            Spec = new()
            {
                ClusterIp = state.Claims.HolderOf(UsualAddress) is null ? UsualAddress : null,
                InternalTrafficPolicy = TrafficPolicy.Local,
                Ports =
                [
                    .. Ports.Select(each => new ServicePort
                    {
                        Name = each.Name,
                        Protocol = each.Protocol,
                        Port = Port,
                        TargetPort = new IntOrString(Port),
                    }),
                ],
            },
        };
        return ServiceNumbers.Given(state, wanted, null) is (var service, []) ? service : null;
    }

    // Also a silent node is ready here: its pods go on resolving names.
    static EndpointSlice Slice(ClusterState state, ObjectMeta metadata) =>
        new()
        {
            Metadata = metadata,
            Endpoints =
            [
                .. from node in state.All<Node>(Node.KindName)
                let address = GatewayOf(node)
                where address is not null
                select new Endpoint
                {
                    Addresses = [$"{address}"],
                    NodeName = node.Name,
                    Conditions = new() { Ready = true },
                },
            ],
            Ports =
            [
                .. Ports.Select(each => new EndpointPort
                {
                    Name = each.Name,
                    Protocol = each.Protocol,
                    Port = Port,
                }),
            ],
        };

    static ObjectMeta Metadata(Ids ids, string nameLabel) =>
        new()
        {
            Namespace = SystemNamespace,
            Name = Name,
            Uid = ids.Uid(),
            Labels = new Dictionary<string, string> { [OwnLabel] = "true", [nameLabel] = Name },
        };
}
