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
        // Its pods ran without their account and without a token, and would now be rejected.
        if (TokenMount.LacksAccount(state, new Pod { Metadata = workload.Metadata, Spec = spec }))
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
}
