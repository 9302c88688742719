using System.Net;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Model.Values;

namespace Orchestrator.Reconcile.Services;

/// <summary>Keeps the <c>kubernetes</c> Service, with the servers that respond as its endpoints.</summary>
public static class KubernetesServiceReconciler
{
    const string PortName = "https";

    /// <param name="servers">They share one port.</param>
    public static IEnumerable<Operation> Decide(ClusterState state, IReadOnlyList<IPEndPoint> servers, Ids ids)
    {
        if (
            servers is not [{ Port: var port }, ..]
            || (KubernetesService.Find(state.Find) ?? NewService(state, port)) is not { } service
        )
            yield break;
        List<string> addresses =
        [
            .. servers.Where(each => each.Port == port).Select(each => $"{each.Address}").Order(StringComparer.Ordinal),
        ];
        foreach (
            var wanted in (Resource[])[service, Slice(service, addresses, port), Endpoints(service, addresses, port)]
        )
        {
            if (state.Find(wanted.Key) is not { } live)
                yield return new Create(wanted with { Metadata = wanted.Metadata with { Uid = ids.Uid() } });
            else if (!live.SameSpecAs(wanted))
                yield return new Update(
                    wanted with
                    {
                        Metadata = live.Metadata with { Labels = wanted.Metadata.Labels },
                    }
                );
        }
    }

    // Earlier releases gave out the usual address like any other. Its holder keeps it.
    static Service? NewService(ClusterState state, int port)
    {
        var key = KubernetesService.Keys.FirstOrDefault(each => state.Find(each) is null);
        if (key.Name is null || state.Find<Namespace>(Namespace.KindName, "", key.Namespace)?.IsBeingDeleted() != false)
            return null;
        var wanted = new Service
        {
            Metadata = new()
            {
                Namespace = key.Namespace,
                Name = key.Name,
                Labels = KubernetesService.Labels,
            },
            Spec = new()
            {
                ClusterIp = state.Claims.HolderOf(KubernetesService.UsualAddress) is null
                    ? KubernetesService.UsualAddress
                    : null,
                Ports =
                [
                    new()
                    {
                        Name = PortName,
                        Port = KubernetesService.Port,
                        TargetPort = new IntOrString(port),
                    },
                ],
            },
        };
        return ServiceNumbers.Given(state, wanted, null) is (var service, []) ? service : null;
    }

    static EndpointSlice Slice(Service service, List<string> addresses, int port) =>
        new()
        {
            Metadata = Beside(service, EndpointSlice.ServiceLabel, service.Name),
            Endpoints =
            [
                .. addresses.Select(each => new Endpoint
                {
                    Addresses = [each],
                    Conditions = new() { Ready = true },
                }),
            ],
            Ports = [new() { Name = PortName, Port = port }],
        };

    static Unstructured Endpoints(Service service, List<string> addresses, int port) =>
        new("v1", "Endpoints")
        {
            Metadata = Beside(service, EndpointsMirror.SkipLabel, "true"),
            OtherFields = JsonFields.Build(json => json.WriteObjects("subsets", [addresses], subset =>
                {
                    json.WriteObjects("addresses", subset, address => json.WriteString("ip", address));
                    json.WriteObjects("ports", [port], number =>
                    {
                        json.WriteString("name", PortName);
                        json.WriteNumber("port", number);
                        json.WriteString("protocol", "TCP");
                    });
                })),
        };

    static ObjectMeta Beside(Service service, string label, string value) =>
        new()
        {
            Namespace = service.Namespace,
            Name = service.Name,
            Labels = new Dictionary<string, string>(KubernetesService.Labels) { [label] = value },
        };
}
