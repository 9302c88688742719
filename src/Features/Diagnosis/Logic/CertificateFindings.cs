using Orchestrator.Model.Configuration;
using Orchestrator.Model.Gateways;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Model.Tables;

namespace Orchestrator.Diagnosis;

public sealed record Validity(DateTimeOffset NotBefore, DateTimeOffset NotAfter);

/// <summary>Certificates that should have been renewed by now.</summary>
public static class CertificateFindings
{
    static readonly TimeSpan Notice = TimeSpan.FromDays(14);

    /// <summary>Automatic renewal is due with about a third of the lifetime left, however short that is.</summary>
    const double NoticeShare = 0.2;

    public static Finding? Of(ResourceKey subject, Validity? validity, DateTimeOffset now, string advice)
    {
        if (validity is null)
            return null;
        var left = validity.NotAfter - now;
        if (left > Notice || left > (validity.NotAfter - validity.NotBefore) * NoticeShare)
            return null;
        var when = left > TimeSpan.Zero ? $"expires in {Durations.Text(left)}," : "expired";
        return new(subject, $"its certificate {when} at {validity.NotAfter:u}")
        {
            AlertName = AlertNames.CertificateExpiring,
            Advice = advice,
        };
    }

    /// <summary>The Secrets that Ingresses and Gateways name.</summary>
    public static IEnumerable<Secret> Served(ClusterState state)
    {
        var ofIngresses =
            from ingress in state.All<Ingress>(Ingress.KindName)
            from tls in ingress.Spec.Tls
            select new ResourceKey(Secret.KindName, ingress.Namespace, tls.SecretName);
        var ofGateways =
            from gateway in state.All<Gateway>(Gateway.KindName)
            from listener in gateway.Spec.Listeners
            from secret in listener.Tls?.CertificateRefs ?? []
            select new ResourceKey(Secret.KindName, secret.Namespace ?? gateway.Namespace, secret.Name);
        return ofIngresses.Union(ofGateways).Select(state.Find).OfType<Secret>();
    }
}
