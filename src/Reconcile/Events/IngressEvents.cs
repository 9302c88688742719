using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;

namespace Orchestrator.Reconcile.Events;

/// <summary>An Ingress has no conditions upstream, so kubectl shows its problems only as Events.</summary>
static class IngressEvents
{
    public static IEnumerable<Occurrence> Of(Ingress? before, Ingress ingress)
    {
        if (Changed(IngressStatus.Served) is { Status: ConditionStatus.False } unserved)
            yield return Occurrence.Warning(ingress, "ingress-controller", "NotServed", unserved.Message ?? "");
        if (Changed(IngressStatus.CertificateReady) is not { Reason: not "Pending" } certificate)
            yield break;
        yield return certificate.Status == ConditionStatus.True
            ? Occurrence.Normal(ingress, "certificates", "CertificateIssued", certificate.Message ?? "")
            : Occurrence.Warning(ingress, "certificates", "CertificateFailed", certificate.Message ?? "");

        Condition? Changed(string type) =>
            ingress.Status.Conditions.Find(type) is { } now
            && before?.Status.Conditions.Find(type)?.Message != now.Message
                ? now
                : null;
    }
}
