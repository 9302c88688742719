using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Certificates;

/// <summary>The status of Certificates, and of the issuers that need no ACME server.</summary>
public static class CertificateStatus
{
    public const string Ready = "Ready",
        Issuing = "Issuing";

    const string Blocked = "Blocked";

    public static IEnumerable<UpdateStatus> Updates(ClusterState state, DateTimeOffset now) =>
        IssuerView
            .All(state)
            .Where(issuer => issuer.Acme is null)
            .Select(issuer => Of(state, issuer, now))
            .Concat(CertificatePlan.All(state).Select(plan => Of(state, plan, now)))
            .Select(each => each.Update)
            .OfType<UpdateStatus>();

    /// <summary>Committed with the Secret.</summary>
    public static UpdateStatus? Issued(Resource certificate)
    {
        var status = new StatusEditor(certificate);
        status.Increment("revision");
        ClearAttempts(status);
        return status.Update;
    }

    /// <param name="failures">Why the last attempt failed, by the name of the ACME order.</param>
    public static IEnumerable<UpdateStatus> OfFailedOrders(
        ClusterState state,
        string scope,
        IReadOnlyDictionary<string, string> failures,
        DateTimeOffset now
    ) =>
        from plan in CertificatePlan.All(state)
        where
            plan is { Blocker: null, Issuer.Acme: not null }
            && plan.Issuer.Resource.Namespace == scope
            && plan.DueAt <= now
        let why = failures.GetValueOrDefault($"{plan.Certificate.Namespace}/{plan.Spec.SecretName}")
        where
            why is not null
            && new StatusEditor(plan.Certificate).Get(Issuing, "message") != Routes.StatusMessages.Shorten(why)
        select Failed(plan.Certificate, why, now);

    public static UpdateStatus? Failed(Resource certificate, string why, DateTimeOffset now)
    {
        var status = new StatusEditor(certificate).Set(Issuing, false, "Failed", why, now);
        status.Increment("failedIssuanceAttempts");
        status.SetField("lastFailureTime", JsonFields.Timestamp(now));
        return status.Update;
    }

    static StatusEditor Of(ClusterState state, IssuerView issuer, DateTimeOffset now) =>
        new StatusEditor(issuer.Resource) is var status && issuer.WhyNotReady(state) is var (reason, message)
            ? status.Set(Ready, false, reason, message, now)
            : status.Set(
                Ready,
                true,
                issuer.CaSecretName is null ? "IsReady" : "KeyPairVerified",
                "ready to sign",
                now
            );

    static StatusEditor Of(ClusterState state, CertificatePlan plan, DateTimeOffset now)
    {
        var status = new StatusEditor(plan.Certificate);
        var isPending = plan.DueAt <= now || (!plan.IsOrderedByIngress && !SecretMetadata.IsCurrent(state, plan));
        if (isPending && plan.Blocker is { } blocker)
            status.Set(Issuing, false, Blocked, blocker, now);
        else if (status.Get(Issuing, "reason") == Blocked || !isPending)
            ClearAttempts(status);
        var outdated = plan.Outdated
            ?? (plan.Stored?.NotAfter <= now ? ("Expired", "the certificate has expired") : null);
        if (outdated is var (reason, message))
            status.Set(Ready, false, reason, status.Get(Issuing, "message") ?? message, now);
        else
            status.Set(Ready, true, Ready, "the certificate is valid and matches the spec", now);
        SetTime("notBefore", plan.Stored?.NotBefore);
        SetTime("notAfter", plan.Stored?.NotAfter);
        SetTime("renewalTime", plan.RenewalTime);
        return status;

        void SetTime(string name, DateTimeOffset? time) =>
            status.SetField(name, time is { } known ? JsonFields.Timestamp(known) : null);
    }

    static void ClearAttempts(StatusEditor status)
    {
        status.Remove(Issuing);
        status.SetField("failedIssuanceAttempts", null);
        status.SetField("lastFailureTime", null);
    }
}
