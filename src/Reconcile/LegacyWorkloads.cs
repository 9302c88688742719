using System.Text.Json;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile.ServiceAccounts;

namespace Orchestrator.Reconcile;

/// <summary>Migrates what <c>orch apply</c> stored before 0.5, and touches no running container. Jobs and pods just end.</summary>
static class LegacyWorkloads
{
    /// <summary>Null if there is nothing to do.</summary>
    public static Plan? Migrate(ClusterState state, Resource workload, DateTimeOffset now, Ids ids)
    {
        if (
            !workload.IsLegacy()
            || workload is Job
            || WorkloadTraits.PodSpecOf(workload) is not { } spec
            || !ClusterVersion.IsCurrent(state)
        )
            return null;

        // It has lived beside these, and would now adopt them and delete what is surplus.
        var exemptions = PlanBatch.Combine(
            from orphan in Adoption.WantedBy(state, workload)
            select new Plan(
                [new Update(WorkloadSettings.With(orphan, Adoption.Annotation, false))],
                $"keeps {orphan.Key} from being adopted"
            ),
            now
        );
        if (!exemptions.IsEmpty)
            return exemptions with { NextCheck = now };

        List<Operation> operations = [new Update(WorkloadSettings.WrittenOut(workload))];
        if (RanWithoutAccount(state, workload, spec))
            operations.Add(
                new Create(
                    new Unstructured("v1", PodIdentity.AccountKind)
                    {
                        Metadata = new()
                        {
                            Namespace = workload.Namespace,
                            Name = spec.ServiceAccountName(),
                            Uid = ids.Uid(),
                        },
                        OtherFields = new() { [PodIdentity.AutomountField] = JsonElement.Parse("false") },
                    }
                )
            );
        return new Plan(operations, "writes out its settings");
    }

    // Its new pods would be rejected. But where a pod would get a token, the account may have been deleted to revoke that.
    static bool RanWithoutAccount(ClusterState state, Resource workload, PodSpec spec) =>
        workload.Metadata.Controller() is null
        && TokenMount.LacksAccount(state, new Pod { Metadata = workload.Metadata, Spec = spec })
        && !state
            .In<Pod>(Pod.KindName, workload.Namespace)
            .Select(pod => pod.Spec)
            .Append(spec)
            .Any(each =>
                each.ServiceAccountName() == spec.ServiceAccountName()
                && (PodIdentity.Automount(each) == true || each.Tokens().Any())
            );
}
