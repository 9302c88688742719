using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiServer.Rest;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.Streams;

/// <summary>The pod and port that a proxy request goes to.</summary>
sealed record ProxyTarget(string Scheme, Pod Pod, int Port)
{
    /// <exception cref="ApiException">400, 404, or 503 for a service without a ready endpoint.</exception>
    public static ProxyTarget Of(RestRequest request, ClusterState state)
    {
        var (scheme, name, port) = SplitName(request);
        return state.Find(request.Kind.KeyOf(request.Namespace, name)) switch
        {
            Pod pod => new ProxyTarget(scheme, pod, PortOf(pod, port, scheme)),
            Service service => EndpointsOf(service, port, scheme, state) is [_, ..] ready
                ? ready[Random.Shared.Next(ready.Count)]
                : throw ApiException.Unavailable($"no endpoints available for service \"{request.Name}\""),
            _ => throw ApiException.NotFound(request.Kind, name),
        };
    }

    /// <summary>The request's name is <c>name</c>, <c>name:port</c> or <c>scheme:name:[port]</c>.</summary>
    public static (string Scheme, string Name, string Port) SplitName(RestRequest request)
    {
        var (scheme, name, port) = request.Name.Split(':') switch
        {
            [var only] => ("http", only, ""),
            [var first, var second] => ("http", first, second),
            ["" or "http", var second, var third] => ("http", second, third),
            ["https", var second, var third] => ("https", second, third),
            _ => ("", "", ""),
        };
        if (name.Length == 0)
            throw ApiException.BadRequest($"invalid {request.Kind.Singular} request \"{request.Name}\"");
        return (scheme, name, port);
    }

    static int PortOf(Pod pod, string port, string scheme)
    {
        var declared = pod.Spec.Containers.SelectMany(container => container.Ports);
        return port.Length == 0
            ? declared.FirstOrDefault()?.Port ?? (scheme == "https" ? 443 : 80)
            : PodLookup.PortOf(port)
                ?? declared.FirstOrDefault(each => each.Name == port)?.Port
                ?? throw ApiException.BadRequest($"pod {pod.Name} has no port \"{port}\"");
    }

    // As upstream, only pods: an endpoint that a user wrote must not lead the proxy to any other address.
    static List<ProxyTarget> EndpointsOf(Service service, string port, string scheme, ClusterState state)
    {
        var name = port;
        if (PodLookup.PortOf(port) is { } number)
        {
            var served = service.Spec.Ports.FirstOrDefault(each =>
                each.Port == number && each.Protocol == PortProtocol.TCP
            ) ?? throw ApiException.Unavailable($"no service port {number} found for service \"{service.Name}\"");
            name = served.Name ?? "";
        }

        return
        [
            .. from slice in state.In<EndpointSlice>(EndpointSlice.KindName, service.Namespace)
            where slice.Service == service.Name
            from target in slice.RoutedPorts()
            where (target.Name ?? "") == name
            from endpoint in slice.Endpoints
            where endpoint.Conditions.Ready != false
            let reference = endpoint.TargetRef
            where reference?.Kind == Pod.KindName && (reference.Namespace ?? service.Namespace) == service.Namespace
            let pod = state.Find<Pod>(Pod.KindName, service.Namespace, reference.Name)
            where pod is not null
            select new ProxyTarget(scheme, pod, target.Port),
        ];
    }
}
