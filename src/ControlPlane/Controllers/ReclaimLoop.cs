using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Time;
using Orchestrator.ControlPlane.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Model.Values;
using Orchestrator.Reconcile.Volumes;
using Orchestrator.Reconcile.Volumes.Inventory;
using Orchestrator.Reconcile.Volumes.Moves;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Leading;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Controllers;

/// <summary>Has nodes take away the directories of volumes that go, and then the volumes; a node that is away is asked again.</summary>
sealed partial class ReclaimLoop(ClusterStore store, NodeCalls calls, TimeProvider clock, ILogger<ReclaimLoop> log)
{
    const string Author = "volume reclaim";

    /// <summary>Retries back off between these: the first attempt often meets a pod that is still being cleaned up.</summary>
    static readonly TimeSpan FirstRetry = TimeSpan.FromSeconds(1), LongestRetry = TimeSpan.FromSeconds(30);

    /// <summary>A directory of many files takes its time, and is a directory less for it even when nobody waits any more.</summary>
    static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    public async Task RunAsync(LeaderWriter writer, CancellationToken token)
    {
        var refused = new Dictionary<string, (DateTimeOffset Since, TimeSpan Delay)>(StringComparer.Ordinal);
        while (true)
        {
            var state = store.Current;
            var now = clock.GetMonotonicNow();
            var due = Reclaim.Due(state);
            foreach (var gone in refused.Keys.Except(due.Select(each => each.Volume.Name)).ToList()) refused.Remove(gone);
            foreach (var each in due.Where(each => !refused.TryGetValue(each.Volume.Name, out var last) || now - last.Since >= last.Delay))
            {
                if (await TryDiscardAsync(each, writer, token)) refused.Remove(each.Volume.Name);
                else refused[each.Volume.Name] = (now, refused.TryGetValue(each.Volume.Name, out var last) ? Backoff.Next(last.Delay, LongestRetry) : FirstRetry);
            }

            using var limit = CancellationTokenSource.CreateLinkedTokenSource(token);
            if (refused.Count > 0) limit.CancelAfter(refused.Values.Min(each => each.Delay));
            try
            {
                await store.ChangeAsync(state.Revision, static change => change.Key.Kind is PersistentVolume.KindName or PersistentVolumeClaim.KindName or Pod.KindName
                    or VolumeMove.KindName or VolumeRestore.KindName, limit.Token);
            }
            catch (OperationCanceledException) when (!token.IsCancellationRequested)
            {
                // Time to ask again.
            }
        }
    }

    async Task<bool> TryDiscardAsync(ReclaimedVolume each, LeaderWriter writer, CancellationToken token)
    {
        try
        {
            if (each.Node is { } node) await DiscardAsync(node, each.Volume, token);
            return await writer.WriteAsync([new Expect(each.Volume.Key, each.Volume.Metadata.Revision()), new Delete(each.Volume.Key)], Author, token) is Applied;
        }
        catch (Exception failure) when (failure is RpcException or StoreUnavailableException or IOException or InvalidOperationException || (failure is OperationCanceledException && !token.IsCancellationRequested))
        {
            Stays(each.Volume.Name, each.Node, failure.Reason());
            return false;
        }
    }

    async Task DiscardAsync(string node, PersistentVolume volume, CancellationToken token)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(token);
        limit.CancelAfter(Patience);
        await using var call = await calls.StartAsync(node, new Call { DiscardVolume = RequestFor(volume) }, limit.Token);
        await foreach (var _ in call.ReadAsync(limit.Token))
        {
            // The end is all there is to hear.
        }
    }

    internal static DiscardVolume RequestFor(PersistentVolume volume) => new()
    {
        Name = volume.Name,
        Namespace = volume.Spec.ClaimRef?.Namespace ?? "",
        Claim = volume.Spec.ClaimRef?.Name ?? "",
        OnlyUnused = VolumeSwitch.IsIncoming(volume),
        Identity = VolumeIdentity.Of(volume).ToJson(),
    };

    [LoggerMessage(EventIds.VolumeStays, LogLevel.Warning, "Failed to delete volume {Volume} from node {Node}; will retry: {Why}")]
    partial void Stays(string volume, string? node, string why);
}
