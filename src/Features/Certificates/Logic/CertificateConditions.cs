using Orchestrator.Model;
using Orchestrator.Model.Certificates;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Routes;

namespace Orchestrator.Reconcile.Certificates;

/// <summary>Says on each Ingress whether its certificates are issued, and on each issuer which of its orders fail.</summary>
public static class CertificateConditions
{
    public const string Ready = IngressStatus.CertificateReady;

    const int MaxListed = 5;

    /// <param name="failures">Why the last attempt failed, by the name of the order.</param>
    /// <returns>Independent of each other.</returns>
    public static IEnumerable<UpdateStatus> Updates(
        ClusterState state,
        IReadOnlyDictionary<string, string> failures,
        DateTimeOffset now
    )
    {
        var orders = CertificateOrders.Wanted(state).ToList();
        var byName = orders.ToLookup(order => order.Name);
        var isOn = ControllerSwitches.IsOn(state, ControllerSwitches.CertManager);
        foreach (var ingress in RouteReconciler.OldestFirst(state, each => MayHaveCondition(state, each)))
        {
            var before = ingress.Status.Conditions;
            var after =
                isOn
                && (
                    PreviewWildcard.Serving(state, ingress)?.Condition(state, now)
                    ?? Of(state, ingress, byName, failures)
                )
                    is var (reason, message)
                    ? before.With(Condition(Ready, reason, message, now))
                    : [.. before.Where(each => each.Type != Ready)];
            if (!after.SequenceEqual(before))
                yield return new UpdateStatus(ingress with { Status = ingress.Status with { Conditions = after } });
        }

        foreach (var issuer in isOn ? state.All<ClusterIssuer>(ClusterIssuer.KindName) : [])
        {
            if (
                IssuerView.Of(issuer).Acme is null
                || Of(state, issuer, orders, failures, now) is not var (reason, message)
            )
                continue;
            var status = new ClusterIssuerStatus
            {
                Conditions = issuer.Status.Conditions.With(Condition(ClusterIssuerStatus.Ready, reason, message, now)),
            };
            if (
                !ModelJson.Same(
                    status.Conditions.Find(ClusterIssuerStatus.Ready),
                    issuer.Status.Conditions.Find(ClusterIssuerStatus.Ready)
                )
            )
                yield return new UpdateStatus(issuer with { Status = status });
        }
    }

    static bool MayHaveCondition(ClusterState state, Ingress ingress) =>
        ingress.Metadata.Annotations.ContainsKey(ClusterIssuer.Annotation)
        || ingress.Metadata.Annotations.ContainsKey(RouteCertificateShim.IssuerAnnotation)
        || ingress.Status.Conditions.Find(Ready) is not null
        || PreviewNames.ApplicationOf(state, ingress.Namespace) is not null;

    static (string Reason, string Message)? Of(
        ClusterState state,
        Ingress ingress,
        ILookup<string, CertificateOrder> orders,
        IReadOnlyDictionary<string, string> failures
    )
    {
        var annotations = ingress.Metadata.Annotations;
        var isShared = annotations.TryGetValue(ClusterIssuer.Annotation, out var named);
        if ((named ?? annotations.GetValueOrDefault(RouteCertificateShim.IssuerAnnotation)) is not { } issuer)
            return null;
        var scope =
            isShared || annotations.GetValueOrDefault(CertManagerApi.IssuerKind) == ClusterIssuer.KindName
                ? ""
                : ingress.Namespace;
        if (IssuerView.Find(state, scope, issuer) is not { Problem: null } found)
            return (
                "NoIssuer",
                $"there is no {(scope.Length == 0 ? "Cluster" : "")}Issuer {issuer} with a supported spec"
            );
        if (!ingress.Spec.Tls.Any(tls => tls.SecretName.Length > 0))
            return ("NotIssued", "spec.tls names no Secret for a certificate");
        var problems = ingress
            .Spec.Tls.Where(tls => tls.SecretName.Length > 0)
            .SelectMany(tls =>
                isShared && found.Acme is not null ? ProblemsOf(tls) : OfCertificate(state, ingress, tls)
            )
            .Distinct()
            .ToList();
        return problems.Count == 0
            ? ("Issued", $"issued by {issuer}")
            : (
                problems.TrueForAll(each => each.IsPending) ? "Pending"
                : problems.Exists(each => PreviewBudget.IsHold(each.Text)) ? PreviewNames.RateLimited
                : "NotIssued",
                string.Join("; ", problems.Select(each => each.Text))
            );

        IEnumerable<(bool IsPending, string Text)> ProblemsOf(IngressTls tls)
        {
            var hosts = CertificateOrders.HostsOf(ingress, tls).ToList();
            var secret = state.Find<Secret>(Secret.KindName, ingress.Namespace, tls.SecretName);
            var order = orders[$"{ingress.Namespace}/{tls.SecretName}"].FirstOrDefault();
            if (secret is not null && !CertificateOrders.IsManaged(secret))
            {
                yield return (
                    false,
                    $"Secret {secret.Name} was not issued here and is not renewed; delete it to get a certificate"
                );
                yield break;
            }

            if (hosts.Count == 0)
                yield return (false, $"Secret {tls.SecretName} has no hosts to be issued for");
            var ordering = IssuerView.Find(state, "", order?.Issuer ?? issuer) ?? found;
            foreach (var host in hosts.Except(order?.Hosts ?? []))
            {
                if (CertificateOrders.Choose(state, ordering, ingress, host).Problem is { } problem)
                    yield return (false, problem);
            }

            if (order is not null && failures.TryGetValue(order.Name, out var why))
                yield return (false, $"Secret {tls.SecretName}: {why}");
            else if (order is not null && (secret is null || !CertificateOrders.Fits(secret, order)))
                yield return (true, $"Secret {tls.SecretName} is being issued");
        }
    }

    static IEnumerable<(bool IsPending, string Text)> OfCertificate(ClusterState state, Ingress ingress, IngressTls tls)
    {
        if (!CertificateOrders.HostsOf(ingress, tls).Any())
            return [(false, $"Secret {tls.SecretName} has no hosts to be issued for")];
        var status = state.Find<Resource>(CertManagerApi.Certificates, ingress.Namespace, tls.SecretName) is { } found
            ? new StatusEditor(found)
            : null;
        return status?.Get(CertificateStatus.Issuing, "status") == "False"
                ? [(false, $"Secret {tls.SecretName}: {status.Get(CertificateStatus.Issuing, "message")}")]
            : status?.IsTrue(CertificateStatus.Ready) == true ? []
            : [(true, $"Secret {tls.SecretName} is being issued")];
    }

    /// <summary>Null while nothing is known: it has no orders, or one is still to be tried.</summary>
    static (string Reason, string Message)? Of(
        ClusterState state,
        ClusterIssuer issuer,
        List<CertificateOrder> orders,
        IReadOnlyDictionary<string, string> failures,
        DateTimeOffset now
    )
    {
        var own = orders.FindAll(order =>
            order.Issuer == issuer.Name && !PreviewBudget.IsHold(failures.GetValueOrDefault(order.Name))
        );
        var failed = own.Where(order => failures.ContainsKey(order.Name))
            .Select(order => $"{order.Name}: {failures[order.Name]}")
            .ToList();
        if (failed.Count > 0)
            return (
                "NotIssued",
                string.Join("; ", failed.Take(MaxListed))
                    + (failed.Count > MaxListed ? $"; and {failed.Count - MaxListed} more" : "")
            );
        var wasFailing = issuer.Status.Conditions.Find(ClusterIssuerStatus.Ready)?.Reason == "NotIssued";
        return (own.Count == 0 && !wasFailing) || own.Exists(order => CertificateOrders.RenewalOf(state, order) <= now)
            ? null
            : ("Issued", "no order is failing");
    }

    static Condition Condition(string type, string reason, string message, DateTimeOffset now) =>
        new()
        {
            Type = type,
            Status = reason is "Issued" or PreviewNames.SharedCertificate
                ? ConditionStatus.True
                : ConditionStatus.False,
            Reason = reason,
            Message = message,
            LastTransitionTime = now,
        };
}
