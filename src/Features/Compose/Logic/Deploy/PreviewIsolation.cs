using Orchestrator.Compose.Syntax;
using static Orchestrator.Compose.Deploy.ReleaseDraft;

namespace Orchestrator.Compose.Deploy;

/// <summary>Reports with its line what the cluster would refuse a preview, before anything is built.</summary>
static class PreviewIsolation
{
    public static void Check(ReleaseDraft draft, Diagnostics diagnostics)
    {
        foreach (var workload in draft.Workloads)
        {
            var shared = Items(PodSpecOf(workload), "volumes")
                .Select(each => each["hostPath"]?["path"] ?? each["nfs"]?["server"])
                .FirstOrDefault(each => each is not null);
            if (shared is not null || PodSpecOf(workload)["hostNetwork"] is not null)
                diagnostics.Error(
                    draft.PlaceOf(workload),
                    "",
                    $"a preview can't use {shared ?? "the node's network"}, which it would share with production; replace that in a further file, and name both with -f"
                );
        }
    }
}
