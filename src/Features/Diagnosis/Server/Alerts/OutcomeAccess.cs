using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiServer.Access;
using Orchestrator.Contracts;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;

namespace Orchestrator.ControlPlane.Alerts;

/// <summary>An outcome may be read by whoever may list its subject; that of a machine by whoever may list nodes.</summary>
static class OutcomeAccess
{
    /// <param name="scope">A namespace, or empty for all.</param>
    public static IEnumerable<OutcomeMessage> Readable(
        IEnumerable<OutcomeMessage> outcomes,
        ClusterState state,
        ResourceRegistry registry,
        Caller caller,
        string scope
    ) =>
        from outcome in outcomes
        where scope is "" || outcome.Namespace is "" || outcome.Namespace == scope
        group outcome by (outcome.Kind, outcome.Namespace) into same
        let kind = registry.FindByStorageName(same.Key.Kind is "" ? Node.KindName : same.Key.Kind)
        let access = kind is null
            ? RequestAttributes.Everything
            : new RequestAttributes("list", kind, kind.Namespaced ? same.Key.Namespace : "")
        where Authorization.Allows(state, caller, access)
        from readable in same
        select readable;
}
