using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.ApiServer.Nodes;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Time;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Reconcile.Volumes.Inventory;
using Orchestrator.Store;

namespace Orchestrator.Volumes;

/// <summary>Carries out <see cref="InventorySync"/>. Only the leader expires the trash: a node may have missed a rollback.</summary>
sealed partial class InventoryTask(
    ClusterStore store,
    RequestPipeline pipeline,
    INodeGateway nodes,
    TimeProvider clock,
    ILogger<InventoryTask> log
) : ILeaderTask
{
    /// <summary>A node's next heartbeat brings the result of a call.</summary>
    static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    static readonly TimeSpan AfterFailure = TimeSpan.FromSeconds(5),
        CallTimeout = TimeSpan.FromSeconds(30),
        LongestWait = TimeSpan.FromHours(1);

    public async Task RunAsync(Fence fence, CancellationToken token)
    {
        Dictionary<string, Task> running = []; // by node, so that a slow one holds up no other
        while (true)
        {
            var (state, now) = (store.Current, clock.GetUtcNow());
            var sync = InventorySync.Decide(state, now, clock.Rebase);
            if (DataOwners.Migration(state) is { } owners)
                sync = sync with { Cleanup = [new Create(owners), .. sync.Cleanup] };
            foreach (var (node, ended) in running.Where(each => each.Value.IsCompleted).ToList())
            {
                running.Remove(node);
                await ended;
            }

            var calls = CallsFor(sync);
            foreach (var same in calls.Where(each => !running.ContainsKey(each.Key)))
                running[same.Key] = CallAsync(same.Key, same, token);
            if (sync.Cleanup.Count > 0)
                await pipeline.WriteAsync("volume inventory", fence, sync.Cleanup, token);
            await Task.Delay(Pause, clock, token);
            var wait = sync.NextExpiry - now is { } left && left < LongestWait ? left : LongestWait;
            if (calls.Count + sync.Cleanup.Count == 0)
                await store.ChangeAsync(state.Revision, Concerns, wait, clock, token);
        }
    }

    internal static ILookup<string, Call> CallsFor(InventorySync sync) =>
        sync
            .Updates.GroupBy(each => each.Volume.Node, (node, updates) => (Node: node, Call: Identify([.. updates])))
            .Concat(sync.Expired.Select(each => (each.Node, Call: Purge(each, onlyExpired: true))))
            .ToLookup(each => each.Node, each => each.Call);

    internal static Call Purge(KnownVolume volume, bool onlyExpired = false) =>
        new()
        {
            DiscardVolume = new()
            {
                Name = volume.Name,
                Namespace = volume.Identity?.Namespace ?? "",
                Claim = volume.Identity?.Claim ?? "",
                Identity = volume.Identity?.ToJson() ?? "",
                Purge = true,
                OnlyTrashed = volume is { Volume: null, Held.TrashedAt: not null },
                OnlyExpired = onlyExpired,
            },
        };

    internal static async Task SendAsync(INodeGateway nodes, string node, Call request, CancellationToken token)
    {
        await using var call = await nodes.StartAsync(node, request, token);
        await call.ReadAsync(token).CountAsync(token); // the response is only its end
    }

    static Call Identify(List<IdentityUpdate> updates) =>
        new()
        {
            IdentifyVolumes = new()
            {
                Identities = { updates.ToDictionary(each => each.Volume.Name, each => each.Identity.ToJson()) },
                Wanted = { updates.Where(each => each.IsWanted).Select(each => each.Volume.Name) },
            },
        };

    static bool Concerns(Change change) =>
        change.Key.Kind
            is PersistentVolume.KindName
                or PersistentVolumeClaim.KindName
                or Node.KindName
                or Record.KindName;

    async Task CallAsync(string node, IEnumerable<Call> calls, CancellationToken token)
    {
        foreach (var call in calls)
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(token);
            limit.CancelAfter(CallTimeout);
            try
            {
                await SendAsync(nodes, node, call, limit.Token);
            }
            catch (Exception failure)
                when (!token.IsCancellationRequested
                    && failure is RpcException or IOException or StoreUnavailableException or OperationCanceledException
                )
            {
                LogFailed(log, node, failure.Reason());
                await Task.Delay(AfterFailure, clock, token);
            }
        }
    }

    [LoggerMessage(7783, LogLevel.Warning, "Failed to update the volumes of node {Node}; will retry: {Reason}")]
    private static partial void LogFailed(ILogger log, string node, string reason);
}
