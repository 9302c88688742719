using Orchestrator.Model.Certificates;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Routes;

namespace Orchestrator.Reconcile.Certificates;

/// <summary>The names of cert-manager's API, and whether the built-in controllers act on it.</summary>
public static class CertManagerApi
{
    public const string Group = ControllerSwitches.CertManager;
    public const string ApiVersion = $"{Group}/v1";

    /// <summary>Storage names.</summary>
    public const string Certificates = $"Certificate.{Group}",
        Issuers = $"Issuer.{Group}";

    /// <summary>Annotations of an issued Secret.</summary>
    public const string CertificateName = $"{Group}/certificate-name",
        IssuerName = $"{Group}/issuer-name",
        IssuerKind = $"{Group}/issuer-kind",
        IssuerGroup = $"{Group}/issuer-group";

    public const string CaKey = "ca.crt";

    /// <summary>Never beside the real cert-manager, whatever the switch says: each would replace the other's keys.</summary>
    public static bool IsOn(ClusterState state) =>
        ControllerSwitches.IsOn(state, Group) && !ControllerSwitches.IsInstalled(state, Group);

    /// <summary>Whether a change may affect which certificates are due.</summary>
    public static bool Concerns(Change change) =>
        change.Key.Kind switch
        {
            Certificates or Issuers or ClusterIssuer.KindName or Secret.KindName => true,
            Ingress.KindName or IngressClasses.Kind or Namespace.KindName or ResourceQuota.KindName => true,
            Record.KindName => change.Key == PreviewBudget.Key
                || change.Key.Name.StartsWith(ClusterVersion.RecordPrefix, StringComparison.Ordinal),
            _ => ControllerSwitches.Concerns(change),
        };

    internal static bool IsDeleted(ClusterState state, Resource resource) =>
        resource.Metadata.DeletionTimestamp is not null
        || state.Find<Namespace>(Namespace.KindName, "", resource.Namespace)?.IsBeingDeleted() == true;
}
