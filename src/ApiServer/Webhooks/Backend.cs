using Grpc.Core;
using Orchestrator.ApiServer.Nodes;
using Orchestrator.Contracts.Dialing;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.Webhooks;

/// <summary>One address that a call can go to.</summary>
/// <param name="Host">Names the pool of connections. For a pod it is its uid, so that its successor gets new ones.</param>
/// <param name="Pod">Reached through its node's agent, because a server without an agent has no route to pods.</param>
sealed record Backend(string Host, int Port, Pod? Pod = null)
{
    /// <summary>The ready endpoints of a Service; null if there is no such Service or port.</summary>
    public static List<Backend>? Of(ServiceReference reference, ClusterState state)
    {
        var service = state.Find<Service>(Service.KindName, reference.Namespace, reference.Name);
        if (service?.Spec is { Type: ServiceType.ExternalName, ExternalName: { } external })
            return [new Backend(external, reference.Port)];
        if (
            service?.Spec.Ports.FirstOrDefault(each => each.Port == reference.Port && each.Protocol == PortProtocol.TCP)
            is not { } served
        )
            return null;
        var ready =
            from slice in state.In<EndpointSlice>(EndpointSlice.KindName, service.Namespace)
            where slice.Service == service.Name
            from port in slice.RoutedPorts()
            where (port.Name ?? "") == (served.Name ?? "")
            from endpoint in slice.Endpoints
            where endpoint.Conditions.Ready != false
            select endpoint switch
            {
                { TargetRef: { Kind: Pod.KindName } target } => state.Find<Pod>(
                    Pod.KindName,
                    service.Namespace,
                    target.Name
                )
                    is { Spec.NodeName: not null } pod
                    ? new Backend($"pod-{pod.Metadata.Uid}", port.Port, pod)
                    : null,
                { Addresses: [var address, ..] } => new Backend(address, port.Port),
                _ => null,
            };
        return [.. ready.OfType<Backend>().DistinctBy(each => each.Host)];
    }

    public async ValueTask<Stream> ConnectAsync(INodeGateway nodes, CancellationToken token)
    {
        if (Pod is not { Spec.NodeName: { } node })
            return await Dialer.Direct.OpenStreamAsync(new(Host, Port), token);
        var forward = new Contracts.ForwardStart
        {
            Namespace = Pod.Namespace,
            Pod = Pod.Name,
            Port = (uint)Port,
            ToPodIp = true,
        };
        try
        {
            return new NodeCallStream(await nodes.StartAsync(node, new() { Forward = forward }, token), ownsCall: true);
        }
        catch (RpcException unreachable)
        {
            throw new IOException(unreachable.Status.Detail);
        }
    }
}
