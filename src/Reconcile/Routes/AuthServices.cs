using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Services;
using Orchestrator.Model.Services.Nginx;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Routes;

/// <summary>The Service that an <c>auth-url</c> names. It need not exist.</summary>
sealed record AuthService(string Namespace, string Name, int Port, bool Tls)
{
    public Service? Find(ClusterState state) => state.Find<Service>(Service.KindName, Namespace, Name);
}

/// <summary>Finds the Service of an <c>auth-url</c>, and decides whether the Ingress may use it.</summary>
static class AuthServices
{
    public static Uri? UrlOf(Ingress ingress) =>
        ingress.Nginx().Access.External is { } external
        && Uri.TryCreate(string.Join('/', external.Url.Split('/', '?').Take(3)), UriKind.Absolute, out var url)
            ? url
            : null;

    /// <summary>Null for a host outside the cluster.</summary>
    public static AuthService? Of(ClusterState state, Ingress ingress)
    {
        if (UrlOf(ingress) is not { } url)
            return null;
        var (home, tls) = (ingress.Namespace, url.Scheme == Uri.UriSchemeHttps);
        var labels = url.Host.TrimEnd('.').Split('.');
        AuthService service = new(labels.ElementAtOrDefault(1) ?? home, labels[0], url.Port, tls);
        var isInside = labels switch
        {
            [_, _, "svc"] or [_, _, "svc", "cluster", "local"] => true,
            [_] or [_, _] when service.Namespace == home && service.Find(state) is not null => true,
            // Not with TLS, or a namespace named "dev" could take over https://example.dev.
            [_, var space] => !tls
                && !url.Host.EndsWith('.')
                && state.Find<Namespace>(Namespace.KindName, "", space) is not null,
            _ => false,
        };
        return isInside ? service : null;
    }

    public static IEnumerable<string> Warnings(ClusterState state, Ingress ingress)
    {
        if (
            UrlOf(ingress)?.Host.Split('.') is [var name, var space]
            && Of(state, ingress) is null
            && state.Find<Namespace>(Namespace.KindName, "", space) is not null
        )
            yield return $"metadata.annotations.{NginxAnnotations.Prefix}auth-url: {name}.{space} is looked up outside the cluster; for a Service, write {name}.{space}.svc";
    }

    /// <summary>Null if the Ingress's own pods could reach the Service anyway, or a ReferenceGrant allows it.</summary>
    public static string? Refusal(ClusterState state, Ingress ingress) =>
        Of(state, ingress) is { } target
        && target.Find(state) is { } service
        && !ReferenceGrants.Allow(state, ingress, Service.KindName, service.Namespace, service.Name)
        && !IsOpenTo(state, service, target.Port, ingress.Namespace)
            ? $"names Service {service.Namespace}/{service.Name}, which is isolated from namespace {ingress.Namespace} and has no ReferenceGrant for its Ingresses"
            : null;

    static bool IsOpenTo(ClusterState state, Service service, int number, string client)
    {
        var policies = state
            .In<NetworkPolicy>(NetworkPolicy.KindName, service.Namespace)
            .Select(each => each.Spec)
            .Where(each => each.LimitsIngress)
            .ToList();
        // Where it leads is unknown, and may depend on the grants of its namespace.
        if (service.Spec.Type == ServiceType.ExternalName || service.Spec.Selector.Count == 0)
            return policies.Count == 0 && NamespaceGrants.UpstreamsOf(state, service.Namespace).Length == 0;
        if (policies.Count == 0)
            return true;
        var labels = Namespace.LabelsOf(client, state.Find<Namespace>(Namespace.KindName, "", client));
        var target = IngressBackends.PortOf(service, new() { Number = number })?.TargetPort;
        return state
            .In<Pod>(Pod.KindName, service.Namespace)
            .Where(service.Chooses)
            .DefaultIfEmpty(new Pod { Metadata = new() { Labels = service.Spec.Selector } })
            .All(pod =>
                policies.FindAll(each => each.PodSelector.Matches(pod.Metadata.Labels)) is var own
                && (own.Count == 0 || own.SelectMany(each => each.Ingress).Any(rule => Admits(rule, pod)))
            );

        // The client's namespace chooses its pods' labels, so a pod selector keeps it from nothing.
        bool Admits(NetworkPolicyIngressRule rule, Pod pod) =>
            (rule.From.Count == 0 || rule.From.Any(peer => peer.NamespaceSelector?.Matches(labels) == true))
            && (
                rule.Ports.Count == 0
                || rule.Ports.Any(open => Opens(open, pod, target is { } port ? NumberOf(port, pod) : number))
            );
    }

    static bool Opens(NetworkPolicyPort open, Pod pod, int? number) =>
        open.Protocol == PortProtocol.TCP
        && (
            open.Port is not { } port
            || (NumberOf(port, pod) is { } first && number >= first && number <= (open.EndPort ?? first))
        );

    static int? NumberOf(Model.Values.IntOrString port, Pod pod) =>
        port.Text is null
            ? port.Number
            : pod.Spec.Lasting().SelectMany(each => each.Ports).FirstOrDefault(each => each.Name == port.Text)?.Port;
}
