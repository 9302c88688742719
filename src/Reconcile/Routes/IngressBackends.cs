using System.Text;
using Orchestrator.Model.Autoscaling;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.Model.Services.Nginx;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Autoscaling;

namespace Orchestrator.Reconcile.Routes;

/// <summary>Makes the backends of Ingresses, each once.</summary>
sealed class IngressBackends(
    ClusterState state,
    ILookup<(string, string), EndpointSlice> slices,
    IReadOnlyList<HorizontalPodAutoscaler> sleepers
)
{
    public static readonly Backend Nobody = new("-", [], KeepsPod: false, Wakes: false);

    public SortedDictionary<string, Backend> All { get; } = new(StringComparer.Ordinal);

    /// <summary>Those whose endpoints an Ingress may need.</summary>
    public static IEnumerable<(string Namespace, string Name)> ServicesOf(ClusterState state, Ingress ingress)
    {
        var nginx = ingress.Nginx();
        return RouteReconciler
            .PathsOf(ingress)
            .Select(path => path.Backend.Service.Name)
            .Append(nginx.FallbackService)
            .OfType<string>()
            .Select(name => state.Find<Service>(Service.KindName, ingress.Namespace, name))
            .Append(
                nginx.Access.External is { } external ? Locate(state, external.Url, ingress.Namespace)?.Service : null
            )
            .Select(service =>
                service?.Spec.ExternalName is { } name && IsAlias(service) ? InCluster(state, name, null) : service
            )
            .OfType<Service>()
            .Select(service => (service.Namespace, service.Name));
    }

    /// <summary>HTTP needs TCP, and a Service may have one number for both protocols.</summary>
    public static ServicePort? PortOf(Service service, ServiceBackendPort wanted) =>
        service.Spec.Ports.FirstOrDefault(each =>
            each.Protocol == PortProtocol.TCP
            && (wanted.Name is { } name ? each.Name == name : each.Port == wanted.Number)
        ) ?? (IsAlias(service) && wanted.Number is { } number ? new ServicePort { Port = number } : null);

    /// <returns>Its id.</returns>
    public string Add(
        string @namespace,
        IngressServiceBackend wanted,
        IngressSettings settings,
        UpstreamRules upstream,
        BackendKeys? keys = null
    )
    {
        var id = BackendIds.Of(@namespace, wanted, settings);
        if (upstream != NginxSettings.None.Upstream)
            id += "+" + ShortHash.Of(Encoding.UTF8.GetBytes(upstream.ToString()));
        if (All.ContainsKey(id))
            return id;
        var wakes = Awakening.Wakes(state, sleepers, @namespace, wanted.Name);
        var service = state.Find<Service>(Service.KindName, @namespace, wanted.Name);
        var port = service is null ? null : PortOf(service, wanted.Port);
        All[id] = new Backend(
            id,
            service is null || port is null ? [] : Destinations(service, port, wakes),
            settings.KeepsPod || upstream.Cookie is not null,
            wakes,
            upstream.Http2 || port?.IsHttp2 == true,
            settings.HealthPath
        )
        {
            Upstream = upstream,
            Keys = keys,
        };
        return id;
    }

    /// <summary>The ingress does not use the cluster's DNS, so a URL that names a Service leads to its pods.</summary>
    /// <returns>Empty for any other URL.</returns>
    public string AddUrl(string url, string @namespace) =>
        Locate(state, url, @namespace) is var (service, port, tls)
            ? Add(
                service.Namespace,
                new IngressServiceBackend
                {
                    Name = service.Name,
                    Port = new() { Number = port },
                },
                IngressSettings.None,
                new UpstreamRules { Tls = tls },
                tls ? new BackendKeys([], [], []) : null
            )
            : "";

    static bool IsAlias(Service service) => service.Spec.Type == ServiceType.ExternalName;

    static (Service Service, int Port, bool Tls)? Locate(ClusterState state, string url, string @namespace) =>
        Uri.TryCreate(string.Join('/', url.Split('/', '?').Take(3)), UriKind.Absolute, out var at)
        && InCluster(state, at.Host, @namespace) is { } service
            ? (service, at.Port, at.Scheme == Uri.UriSchemeHttps)
            : null;

    /// <param name="home">For the short forms of a name; null takes only the full ones.</param>
    static Service? InCluster(ClusterState state, string host, string? home) =>
        host.TrimEnd('.').Split('.') switch
        {
            [var name, var space, "svc", "cluster", "local"] => state.Find<Service>(Service.KindName, space, name),
            [var name, var space, "svc"] => state.Find<Service>(Service.KindName, space, name),
            // Only the own namespace, or a namespace named "com" could hijack example.com.
            [var name, var space] when space == home => state.Find<Service>(Service.KindName, space, name),
            [var name] when home is not null => state.Find<Service>(Service.KindName, home, name),
            _ => null,
        };

    List<Destination> Destinations(Service service, ServicePort port, bool wakes)
    {
        if (!IsAlias(service) || service.Spec.ExternalName is not { } name)
            return RouteReconciler.Destinations(state, slices, service, port, wakes);
        var number = port.TargetPort is { Text: null } target ? target.Number : port.Port;
        if (InCluster(state, name, null) is { } other)
            // An Ingress reaches only its own namespace, also by way of a name (CVE-2021-25740).
            return
                other.Namespace == service.Namespace
                && !IsAlias(other)
                && PortOf(other, new() { Number = number }) is { } its
                ? RouteReconciler.Destinations(state, slices, other, its, wakes: false)
                : [];
        return WhyUnserved(state, service) is null ? [new Destination(name, $"{name.TrimEnd('.')}:{number}")] : [];
    }

    /// <summary>Of an ExternalName Service; null for one that is served.</summary>
    public static string? WhyUnserved(ClusterState state, Service service) =>
        !IsAlias(service) || service.Spec.ExternalName is not { } name ? null
        : InCluster(state, name, null) is { } other
            ? other.Namespace == service.Namespace ? null
                : "is a name for a Service of another namespace; use an HTTPRoute with a ReferenceGrant"
        : name.TrimEnd('.').EndsWith(".svc.cluster.local", StringComparison.Ordinal)
            ? $"is a name for {name}, which does not exist"
        // Addresses are not resolved, so the ingress could not keep them from its machine's loopback.
        : System.Net.IPAddress.TryParse(name.TrimEnd('.'), out _) && !EndpointAddresses.IsAllowed(name, IpFamily.IPv4)
            ? "is a name for a loopback or link-local address"
        : null;
}
