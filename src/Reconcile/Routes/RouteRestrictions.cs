using System.Runtime.CompilerServices;
using Orchestrator.Model.Gateways;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;
using Orchestrator.Model.Services.Nginx;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Routes;

/// <summary>A restriction that is not enforced, and the object whose annotation asks for it.</summary>
sealed record Cause(Resource Source, Restriction Restriction)
{
    /// <summary>A field of the object's spec asks for it, which the restriction's text names.</summary>
    public bool IsInSpec { get; init; }

    public override string ToString() =>
        IsInSpec
            ? $"of {Restriction.Feature}"
            : $"annotation {Restriction.Key} of {Source.Kind} {Source.Namespace}/{Source.Name} {Restriction.Why}";
}

/// <summary>Finds the restrictions that a route has by its own object and by its Services.</summary>
static class RouteRestrictions
{
    /// <summary>A kind of the Gateway API's CRDs. It demands TLS to a Service, which the ingress does not speak.</summary>
    public const string BackendTlsPolicy = $"BackendTLSPolicy.{ControllerSwitches.GatewayApi}";

    /// <summary>Of one object. Each is repeated for every path, and one is enough to block it.</summary>
    const int MaxCauses = 8;

    static readonly ConditionalWeakTable<Service, Cause[]> OfServices = [];

    /// <summary>Every rule and host of an HTTPRoute needs these, and they depend on its annotations alone.</summary>
    static readonly ConditionalWeakTable<HttpRoute, List<Cause>> OfHttpRoutes = [];

    /// <summary>Those of an Ingress or HTTPRoute itself.</summary>
    public static List<Cause> Of(ClusterState state, Resource route)
    {
        if (route is Ingress large && RouteLimits.CauseOf(state, large) is { } limit)
            return
            [
                limit,
                .. ForeignAnnotations
                    .OfIngress(large)
                    .Where(each => each.WholeHost)
                    .Take(1)
                    .Select(each => new Cause(route, each)),
            ];
        List<Restriction> found = route is Ingress ingress
            ?
            [
                .. ForeignAnnotations.OfIngress(ingress),
                .. InCluster(state, ingress).Select(ForeignAnnotations.AsRestriction),
            ]
            : [.. ForeignAnnotations.OfRoute(route.Metadata.Annotations)];
        // Admission refuses these, but another version may have stored them.
        IngressSettings.Read(route.Metadata.Annotations, (key, _) =>
        {
            if (IngressSettings.MayRestrict(key))
                found.Add(new Restriction(key, "an invalid or unknown setting", WholeHost: false));
        });
        return
        [
            .. found
                .OrderByDescending(each => each.WholeHost)
                .Take(MaxCauses)
                .OrderBy(each => each.Key, StringComparer.Ordinal)
                .Select(each => new Cause(route, each)),
        ];
    }

    /// <summary>Annotations that are valid, and can't be enforced as the cluster is.</summary>
    public static IEnumerable<AnnotationProblem> InCluster(ClusterState state, Ingress ingress)
    {
        var nginx = ingress.Nginx();
        if (ReferenceEquals(nginx, NginxSettings.None))
            yield break;
        foreach (var problem in new NginxReferences(state, ingress).Problems())
            yield return problem;
        foreach (var host in nginx.PassesThrough ? ingress.Hosts() : [])
        {
            if (host.Length == 0)
                yield return new(NginxAnnotations.Prefix + "ssl-passthrough", "needs a host in each rule");
            else if (HostPolicies.Rival(state, ingress, host) is { } older)
                yield return new(
                    NginxAnnotations.Prefix + "ssl-passthrough",
                    $"would take {host} from the older {older.Key}"
                );
        }

        foreach (var (host, path, _, _) in nginx.Access.GuardsPaths ? RouteReconciler.PathsOf(ingress) : [])
        {
            if (PathSyntax.Problem(ingress, host, path) is { } why)
                yield return new(
                    NginxAnnotations.Prefix + "use-regex",
                    $"makes {path} a regular expression, which {why}"
                );
        }
    }

    public static IEnumerable<Cause> OfService(ClusterState state, string @namespace, string name) =>
        state.Find<Service>(Service.KindName, @namespace, name) is { } service
            ? OfServices.GetValue(service, static service =>
                [
                    .. ForeignAnnotations
                        .OfService(service.Metadata.Annotations)
                        .Take(MaxCauses)
                        .Select(each => new Cause(service, each)),
                ]
            )
            : [];

    public static IEnumerable<Cause> Of(ClusterState state, HttpRoute route, HttpRouteRule rule) =>
        rule.WhyUnsupported() is { } why
            ? [new Cause(route, new Restriction("", why, WholeHost: false)) { IsInSpec = true }]
            : OfHttpRoutes
                .GetValue(route, each => Of(state, each))
                .Concat(
                    from backend in GatewayBackends.ReferencesOf(rule)
                    where GatewayBackends.IsAllowed(state, route, backend)
                    let home = backend.Namespace ?? route.Namespace
                    from cause in OfService(state, home, backend.Name).Concat(OfPolicies(state, home, backend.Name))
                    select cause
                );

    static IEnumerable<Cause> OfPolicies(ClusterState state, string @namespace, string service) =>
        from policy in state.In<Unstructured>(BackendTlsPolicy, @namespace)
        where
            (policy.Field("spec")?.Field("targetRefs"))
                .Items()
                .Any(target => target.Text("kind") == Service.KindName && target.Text("name") == service)
        select new Cause(
            policy,
            new Restriction(
                "",
                $"BackendTLSPolicy {policy.Name}: this ingress does not connect to pods by TLS",
                WholeHost: false
            )
        )
        {
            IsInSpec = true,
        };
}
