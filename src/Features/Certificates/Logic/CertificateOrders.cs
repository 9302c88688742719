using System.Globalization;
using Orchestrator.Model.Certificates;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Routes;

namespace Orchestrator.Reconcile.Certificates;

/// <summary>A certificate that an authority is to be asked for.</summary>
/// <param name="Hosts">Sorted.</param>
/// <param name="Issuer">The name of the issuer.</param>
public sealed record CertificateOrder(string Namespace, string SecretName, IReadOnlyList<string> Hosts, string Issuer)
{
    public string Name => $"{Namespace}/{SecretName}";

    /// <summary>Null for the order of an Ingress.</summary>
    public CertificatePlan? Plan { get; init; }

    /// <summary>The solver of each host.</summary>
    public IReadOnlyList<SolverChoice> Choices { get; init; } = [];

    public IEnumerable<string> HttpHosts => Choices.Where(each => each.Dns is null).Select(each => each.Host);

    /// <summary>The namespace of its Issuer; empty for a ClusterIssuer.</summary>
    public string Scope => Plan?.Issuer?.Resource.Namespace ?? "";
}

/// <summary>
/// Which certificates of Ingresses are to be asked for: those that are not there, are for other names, of another issuer, or have less than a third of their life before them. A Secret that
/// somebody else has made is left alone.
/// </summary>
public static class CertificateOrders
{
    /// <summary>On a Secret that was made here: when its certificate begins and ends, and the names that it is for.</summary>
    public const string NotBefore = "certificates.orchestrator/not-before", NotAfter = "certificates.orchestrator/not-after", Names = "certificates.orchestrator/names";

    const double RenewAfter = 2.0 / 3;

    /// <returns>What is due now, and when something will be if nothing changes.</returns>
    /// <param name="advised">An earlier time of renewal that the authority asks for.</param>
    public static (IReadOnlyList<CertificateOrder> Due, DateTimeOffset? Next) Due(
        ClusterState state, DateTimeOffset now, Func<CertificateOrder, DateTimeOffset?>? advised = null, string scope = "")
    {
        List<CertificateOrder> due = [];
        DateTimeOffset? next = null;
        foreach (var order in Wanted(state, scope))
        {
            if (RenewalOf(state, order) is not { } renewal) continue;
            if (advised?.Invoke(order) is { } earlier && earlier < renewal) renewal = earlier;
            if (renewal <= now) due.Add(order);
            else if (next is null || renewal < next) next = renewal;
        }

        return (due, next);
    }

    /// <summary>When it is to be asked for again; null for a Secret that is not ours.</summary>
    public static DateTimeOffset? RenewalOf(ClusterState state, CertificateOrder order)
    {
        if (order.Plan is { } plan) return plan.DueAt;
        if (state.Find<Secret>(Secret.KindName, order.Namespace, order.SecretName) is not { } secret) return DateTimeOffset.MinValue;
        if (!IsManaged(secret)) return null;
        var annotations = secret.Metadata.Annotations;
        if (!Fits(secret, order) || Time(annotations.GetValueOrDefault(NotBefore)) is not { } begins || Time(annotations.GetValueOrDefault(NotAfter)) is not { } ends) return DateTimeOffset.MinValue;
        return begins + ((ends - begins) * RenewAfter);
    }

    public static bool IsManaged(Secret secret) =>
        (secret.Metadata.Annotations.ContainsKey(ClusterIssuer.Annotation) && secret.Metadata.Annotations.ContainsKey(Names))
        || secret.Metadata.Annotations.ContainsKey(CertificatePlan.SpecDigest);

    /// <summary>Whether it is from the order's issuer and for its hosts.</summary>
    public static bool Fits(Secret secret, CertificateOrder order) => order.Plan is { } plan ? plan.Outdated is null :
        secret.Metadata.Annotations.GetValueOrDefault(ClusterIssuer.Annotation) == order.Issuer
        && secret.Metadata.Annotations.GetValueOrDefault(Names) == string.Join(',', order.Hosts);

    /// <param name="scope">The namespace of the Issuers; empty for ClusterIssuers.</param>
    public static IEnumerable<CertificateOrder> Wanted(ClusterState state, string scope = "") =>
        (from plan in CertificatePlan.All(state)
         where plan is { CanIssue: true, Issuer.Acme: not null } && plan.Issuer.Resource.Namespace == scope
         select new CertificateOrder(plan.Certificate.Namespace, plan.Spec.SecretName, plan.Spec.Names.Hosts, plan.Spec.IssuerName) { Plan = plan, Choices = plan.Choices })
        .UnionBy(scope.Length == 0 ? OfIngresses(state) : [], order => order.Name);

    // Of Ingresses that share a Secret all names are in it, and the oldest says where it comes from.
    public static IEnumerable<CertificateOrder> OfIngresses(ClusterState state) =>
        from wanted in from ingress in ControllerSwitches.IsOn(state, ControllerSwitches.CertManager) ? RouteReconciler.OldestFirst(state, static each => each.Metadata.Annotations.ContainsKey(ClusterIssuer.Annotation)) : []
                       let issuer = ingress.Metadata.Annotations.TryGetValue(ClusterIssuer.Annotation, out var name) ? IssuerView.Find(state, "", name) : null
                       where issuer is { Acme: not null }
                       from tls in PreviewWildcard.ToIssue(state, ingress)
                       where tls.SecretName.Length > 0
                       select (Key: (ingress.Namespace, tls.SecretName), Issuer: issuer, Ingress: ingress, Hosts: HostsOf(ingress, tls))
        where !CertificatePlan.Holds(state, wanted.Key.Namespace, wanted.Key.SecretName)
        group wanted by wanted.Key into shared
        let issuer = shared.First().Issuer
        let choices = shared.SelectMany(each => each.Hosts.Select(host => Choose(state, issuer, each.Ingress, host)))
            .Where(each => each.Refusal is null).DistinctBy(each => each.Host).OrderBy(each => each.Host, StringComparer.Ordinal).ToList()
        where choices.Count > 0
        select new CertificateOrder(shared.Key.Namespace, shared.Key.SecretName, [.. choices.Select(each => each.Host)], issuer.Resource.Name) { Choices = choices };

    /// <summary>An Ingress may route a wildcard whose certificate would also be valid for the host of another namespace.</summary>
    internal static SolverChoice Choose(ClusterState state, IssuerView issuer, Ingress ingress, string host) =>
        HostOwners.AllowCertificate(state, ingress.Namespace, host) ? issuer.Solvers.Choose(host, ingress) : new(host, null, "it covers a host of another namespace");

    internal static IEnumerable<string> HostsOf(Ingress ingress, IngressTls tls) => tls.Hosts.Count > 0 ? tls.Hosts : ingress.Spec.Rules.Select(rule => rule.Host).OfType<string>();

    static DateTimeOffset? Time(string? text) => DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time) ? time : null;
}
