using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;
using Orchestrator.Model.Values;

namespace Orchestrator.ApiServer.Admission;

/// <summary>Rejects what a server of the previous release would misread, and the vocabulary can't see.</summary>
static class VersionSkew
{
    public static WriteStep Check(Draft draft, WriteStep step)
    {
        if (!ClusterVersion.IsCurrent(draft.State))
            draft.ReportNew(step, Maintenance);
        return step;
    }

    // It fails closed on an annotation of the ingress that it does not know.
    static IEnumerable<(string, ErrorMessage)> Maintenance(Resource resource) =>
        resource is Ingress && resource.Metadata.Annotations.ContainsKey(IngressSettings.MaintenanceKey)
            ?
            [
                (
                    $"metadata.annotations.{IngressSettings.MaintenanceKey}",
                    "works once all servers are upgraded; see `orch cluster status`"
                ),
            ]
            : [];
}
