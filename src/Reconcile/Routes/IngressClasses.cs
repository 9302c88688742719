using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Routes;

/// <summary>Which Ingresses are for the ingress here. Source: Kubernetes, "Ingress class".</summary>
public static class IngressClasses
{
    public const string Kind = "IngressClass.networking.k8s.io";

    public const string Controller = "orchestrator/ingress";

    /// <summary>Without a class, of ours, or of one whose IngressClass names our controller.</summary>
    public static bool IsOurs(ClusterState state, Ingress ingress) =>
        ingress.ClassName() switch
        {
            null or Ingress.OwnClass => true,
            var name when state.Find<Unstructured>(Kind, "", name) is { } found => found
                .Field("spec")
                ?.Text("controller") == Controller,
            // Released versions ignored the annotation, and many manifests have this value.
            var name => name == Ingress.NginxClass && ingress.Spec.IngressClassName is null,
        };
}
