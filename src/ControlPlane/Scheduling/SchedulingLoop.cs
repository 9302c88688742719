using Microsoft.Extensions.Logging;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Scheduler;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Leading;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Scheduling;

/// <summary>
/// Places pending pods while this server leads: a snapshot, one decision for all of them, and their bindings written together. A pod that fits
/// nowhere gets the reason into its status.
/// </summary>
sealed partial class SchedulingLoop(ClusterStore store, TimeProvider clock, ILogger<SchedulingLoop> log)
{
    /// <summary>How long changes are gathered before a decision, so that pods that come together are placed together.</summary>
    static readonly TimeSpan Gathering = TimeSpan.FromMilliseconds(5);

    /// <summary>How soon a round that the store refused is repeated.</summary>
    static readonly TimeSpan Again = TimeSpan.FromMilliseconds(200);

    /// <summary>Statuses that one round writes.</summary>
    internal const int MaxExplained = 64;

    const string Author = Reconcile.Events.ChangeEvents.SchedulerAuthor;

    /// <summary>The kinds whose changes may let a pod be placed.</summary>
    static readonly string[] Kinds =
        [Pod.KindName, Node.KindName, Namespace.KindName, PriorityClass.KindName, PodDisruptionBudget.KindName, ResourceQuota.KindName, PodGroup.KindName, PersistentVolumeClaim.KindName, PersistentVolume.KindName, StorageClass.KindName,
            CsiDriver.StorageName, CsiNode.StorageName, CsiDriver.CapacityStorageName,
            Model.Storage.Operations.VolumeRestore.KindName];

    public async Task RunAsync(LeaderWriter writer, CancellationToken token)
    {
        while (true)
        {
            var state = store.Current;
            var complete = await PlaceAsync(state, writer, token);
            if (!complete)
            {
                await Task.Delay(Again, clock, token);
                continue;
            }

            await store.ChangeAsync(state.Revision, static change => Kinds.Contains(change.Key.Kind) || ImagePlatforms.DependsOn(change.Key) || ReplicaSupport.DependsOn(change.Key), token);
            await Task.Delay(Gathering, clock, token);
        }
    }

    /// <summary>False when something was not written, so that it has to be decided anew.</summary>
    async Task<bool> PlaceAsync(ClusterState state, LeaderWriter writer, CancellationToken token)
    {
        var pending = Placement.Pending(state);
        if (pending.Count == 0) return true;
        var decisions = Placement.Decide(state, pending);
        try
        {
            var writes = Bindings.Together([.. decisions.OfType<Placed>()]).Select(placed => BindAsync(state, placed, writer, token))
                .Concat(decisions.OfType<Preempting>().Select(preempting => PreemptAsync(preempting, writer, token)))
                .ToList();

            // Each of these changes a pod, or fails because one has changed, so the next round follows at once.
            await Task.WhenAll([.. writes, .. ToExplain(decisions).Select(each => ExplainAsync(each.Pod, each.Message, writer, token))]);
            return writes.TrueForAll(write => write.Result);
        }
        catch (StoreUnavailableException unavailable)
        {
            Unavailable(unavailable.Message);
            return false;
        }
    }

    async Task<bool> BindAsync(ClusterState state, IReadOnlyList<Placed> placed, LeaderWriter writer, CancellationToken token)
    {
        if (await writer.WriteAsync(Bindings.Of(state, placed), Author, token) is not Applied applied) return false;
        foreach (var each in placed) Bound(each.Pod.Key, each.Node, applied.Revision);
        return true;
    }

    async Task<bool> PreemptAsync(Preempting preempting, LeaderWriter writer, CancellationToken token)
    {
        if (await writer.WriteAsync(Bindings.Of(preempting, clock.GetUtcNow()), Author, token) is not Applied applied) return false;
        Preempted(preempting.Pod.Key, preempting.Node, string.Join(", ", preempting.Victims.Select(victim => victim.Key)), applied.Revision);
        return true;
    }

    /// <summary>The pods whose reason is outdated. Workloads take turns, and no pod waits for the statuses of another's backlog.</summary>
    internal static IEnumerable<(Pod Pod, string Message)> ToExplain(IEnumerable<Decision> decisions) => decisions.OfType<Unplaced>()
        .GroupBy(each => each.Pod.Metadata.Controller()?.Uid ?? each.Pod.Namespace)
        .SelectMany(workload => workload.Select(each => (each.Pod, Message: each.Summary()))
            .Where(each => each.Pod.Status.Conditions.Find(PodConditions.PodScheduled) is not { Status: ConditionStatus.False } present || present.Message != each.Message)
            .Take(MaxExplained).Index())
        .OrderBy(each => each.Index).Take(MaxExplained).Select(each => each.Item);

    async Task<bool> ExplainAsync(Pod pod, string message, LeaderWriter writer, CancellationToken token)
    {
        NotBound(pod.Key, message);
        var explained = pod with { Status = Bindings.Waiting(pod.Status, message, clock.GetUtcNow()) };
        return await writer.WriteAsync([new UpdateStatus(explained)], Author, token) is Applied;
    }

    [LoggerMessage(EventIds.PodPlaced, LogLevel.Information, "{Pod} -> {Node} (revision {Revision})")]
    partial void Bound(ResourceKey pod, string node, long revision);

    [LoggerMessage(EventIds.PodsPreempted, LogLevel.Information, "{Pod} -> {Node} after preempting {Victims} (revision {Revision})")]
    partial void Preempted(ResourceKey pod, string node, string victims, long revision);

    [LoggerMessage(EventIds.PodUnplaced, LogLevel.Information, "{Pod} stays pending: {Reason}")]
    partial void NotBound(ResourceKey pod, string reason);

    [LoggerMessage(EventIds.SchedulerWaits, LogLevel.Warning, "The store is not available to the scheduler: {Message}")]
    partial void Unavailable(string message);
}
