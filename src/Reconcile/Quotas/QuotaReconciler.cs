using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;

namespace Orchestrator.Reconcile.Quotas;

/// <summary>
/// Keeps a ResourceQuota's status. Admission and the scheduler count for themselves, and do not wait for it.
/// </summary>
static class QuotaReconciler
{
    public static Plan Reconcile(ClusterState state, string @namespace, string name) =>
        state.Find<ResourceQuota>(ResourceQuota.KindName, @namespace, name) is { } quota
        && QuotaLedger.StatusOf(state, quota) is var status
        && !ModelJson.Same(status, quota.Status)
            ? new Plan([new UpdateStatus(quota with { Status = status })])
            : Plan.Nothing;

    /// <summary>The quotas whose usage a change may have altered.</summary>
    public static IEnumerable<ResourceQuota> Concerned(Change change, ClusterState state) =>
        change switch
        {
            _ when !state.Objects.ContainsKey(ResourceQuota.KindName) => [],
            { Key.Kind: PriorityClass.KindName } => state.All<ResourceQuota>(ResourceQuota.KindName),
            { Key.Kind: Node.KindName } when (change.Before as Node)?.IsReady() != (change.After as Node)?.IsReady() =>
                state.All<ResourceQuota>(ResourceQuota.KindName),
            _ when change.Key.Namespace.Length > 0 && ChangesUsage(change) => state.In<ResourceQuota>(
                ResourceQuota.KindName,
                change.Key.Namespace
            ),
            _ => [],
        };

    static bool ChangesUsage(Change change) =>
        change switch
        {
            { Key.Kind: TransientKinds.Event } => false,
            { Before: Pod before, After: Pod after } => !ReferenceEquals(before.Spec, after.Spec)
                || before.IsTerminal() != after.IsTerminal()
                || before.IsBeingDeleted() != after.IsBeingDeleted()
                || Eviction.IsAsked(after),
            { Before: not null, After: { } after } => after is Service or PersistentVolumeClaim or ResourceQuota,
            _ => true,
        };
}
