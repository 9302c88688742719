using System.Runtime.CompilerServices;
using Orchestrator.Model.Certificates;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Routes;

namespace Orchestrator.Reconcile.Certificates;

/// <summary>
/// An application's wildcard certificate, which serves its previews in place of one each. The Secret stays in the
/// application's namespace: only the route table joins it with a preview's host.
/// </summary>
/// <param name="Owner">The application's Ingress that has it, or whose issuer is asked for it.</param>
sealed record PreviewWildcard(Ingress Owner, string Host, string SecretName)
{
    static readonly ConditionalWeakTable<ClusterState, ILookup<ResourceKey, IngressTls>> Added = [];

    /// <summary>Null if the Ingress needs its own certificate, as it does while the wildcard fails.</summary>
    public static PreviewWildcard? Serving(ClusterState state, Ingress ingress) =>
        Find(state, ingress) is { } wildcard && !wildcard.IsFailing(state) ? wildcard : null;

    /// <summary>The TLS entries that are issued for an Ingress: its own unless a wildcard serves it, and those for its previews.</summary>
    public static IEnumerable<IngressTls> ToIssue(ClusterState state, Ingress ingress) =>
        Serving(state, ingress) is null ? ingress.Spec.Tls.Concat(Added.GetValue(state, AddedIn)[ingress.Key]) : [];

    /// <summary>For the route table; none until it is issued.</summary>
    public static IEnumerable<SiteCertificate> Of(ClusterState state, Ingress ingress) =>
        Serving(state, ingress) is { } wildcard && wildcard.Issued(state) is not null
            ? RouteCertificates.Of(
                state,
                wildcard.Owner with
                {
                    Spec = new() { Tls = [ingress.Spec.Tls[0] with { SecretName = wildcard.SecretName }] },
                },
                []
            )
            : [];

    public (string Reason, string Message) Condition(ClusterState state, DateTimeOffset now) =>
        Issued(state) is { } pair && pair.NotAfter > now
            ? (
                PreviewNames.SharedCertificate,
                $"served with the certificate for {Host} of namespace {Owner.Namespace}, SHA-256 {pair.Fingerprint}"
            )
            : ("Pending", $"the certificate for {Host} is being issued in namespace {Owner.Namespace}");

    static PreviewWildcard? Find(ClusterState state, Ingress ingress)
    {
        if (
            PreviewNames.ApplicationOf(state, ingress.Namespace) is not { } application
            || ingress.Spec.Tls is not [{ Hosts: [var host] } tls]
            || host.Split('.', 2) is not [not "*", var domain]
            || state.Find(new(Secret.KindName, ingress.Namespace, tls.SecretName)) is not null
            || !CertManagerApi.IsOn(state)
            || !ClusterVersion.IsCurrent(state)
        )
            return null;
        var (name, routes) = ($"*.{domain}", state.In<Ingress>(Ingress.KindName, application).ToList());
        var present =
            from route in routes
            from entry in route.Spec.Tls
            select new PreviewWildcard(route, name, entry.SecretName);
        var possible =
            from route in routes
            where route.Hosts().Contains(domain) && CanIssue(state, route, name)
            select new PreviewWildcard(route, name, $"previews.tls.{domain}");
        return present.FirstOrDefault(each => each.Issued(state) is not null) ?? possible.FirstOrDefault();
    }

    /// <summary>A ClusterIssuer that signs by itself has no rate limit, and serves previews as it does any namespace.</summary>
    static bool CanIssue(ClusterState state, Ingress route, string wildcard)
    {
        var annotations = route.Metadata.Annotations;
        var issuer =
            annotations.TryGetValue(ClusterIssuer.Annotation, out var shared) ? IssuerView.Find(state, "", shared)
            : annotations.TryGetValue(RouteCertificateShim.IssuerAnnotation, out var own)
                ? IssuerView.Find(state, route.Namespace, own)
            : null;
        return issuer is { Problem: null }
            && IngressClasses.IsOurs(state, route)
            && (
                issuer.Acme is null
                    ? shared is null
                    : CertificateOrders.Choose(state, issuer, route, wildcard).Refusal is null
            );
    }

    static ILookup<ResourceKey, IngressTls> AddedIn(ClusterState state) =>
        state
            .All<Ingress>(Ingress.KindName)
            .Select(ingress => Find(state, ingress))
            .OfType<PreviewWildcard>()
            .Where(each => each.Owner.Spec.Tls.All(tls => tls.SecretName != each.SecretName))
            .DistinctBy(each => (each.Owner.Key, each.Host))
            .ToLookup(
                each => each.Owner.Key,
                each => new IngressTls { Hosts = [each.Host], SecretName = each.SecretName }
            );

    KeyPair? Issued(ClusterState state) =>
        KeyPair.In(state.Find<Secret>(Secret.KindName, Owner.Namespace, SecretName)) is { } pair
        && pair.Hosts.Contains(Host)
            ? pair
            : null;

    bool IsFailing(ClusterState state) =>
        state.Find<Resource>(CertManagerApi.Certificates, Owner.Namespace, SecretName) is { } certificate
        && new StatusEditor(certificate) is var status
        && status.Get(CertificateStatus.Issuing, "status") == "False"
        && !status.IsTrue(CertificateStatus.Ready);
}
