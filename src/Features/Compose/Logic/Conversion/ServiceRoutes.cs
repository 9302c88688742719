using Orchestrator.Model.Services;

namespace Orchestrator.Compose.Conversion;

/// <summary>The hosts that <c>orch deploy</c> leads to a service.</summary>
/// <param name="Port">Null while it is not known.</param>
public sealed record SiteRoutes(string Service, IReadOnlyList<string> Hosts, int? Port);

/// <summary>Writes a service's Ingresses and the Service behind them.</summary>
static class ServiceRoutes
{
    /// <returns>The ports of the service to which routes lead.</returns>
    public static IReadOnlyList<int> Convert(PodDraft pod)
    {
        var routes = new TraefikRoutes(pod).Read();
        if (pod.Project.Target.Site is { } site && site.Service == pod.Service.Name)
        {
            foreach (var match in site.Hosts.Select(host => new RouteMatch(host)))
                routes[match] = new(pod, match, pod.Source, new(site.Port, IsHttps: false)) { HasHttp = true };
        }

        if (routes.Count == 0)
            return [];
        var name = $"{pod.Service.ObjectName}-routed";
        foreach (var (match, route) in routes)
        {
            pod.Project.RouteOwners.Check(pod.Service, match, route);
            route.Write(name);
        }

        if (pod.Service.NetworkOwner is null && pod.Source["network_mode"].Text != "none")
            pod.RoutedPort = routes.Values.Where(route => !route.IsBlocked).Min(route => route.Backend.KnownPort);
        List<int> ports = [.. routes.Values.Select(route => route.Backend.Port).Distinct().Order()];
        var spec = Json.Object(
            ("selector", Json.Map(pod.Project.LabelsOf(pod.Service))),
            ("ports", Json.List(ports.Select(port => Json.Object(("name", $"http-{port}"), ("port", port)))))
        );
        pod.Project.Manifests.Add(Service.KindName, name, pod.Source, pod.Service.Name, Json.Object(("spec", spec)));
        return ports;
    }
}
