using Orchestrator.Contracts;
using Orchestrator.Contracts.Backups;
using Orchestrator.Model.Nodes;
using Orchestrator.ServerCore.Leading;

namespace Orchestrator.Volumes.Backups;

/// <summary>On the leader: puts bind mounts back on a machine that replaces their node, and on request.</summary>
sealed class MountRecovery(VolumeCluster cluster, Func<byte[], byte[]> unseal)
{
    static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(30),
        LongestWait = TimeSpan.FromHours(1);

    public async Task RunAsync(CancellationToken token)
    {
        Dictionary<BindMount, long> attempted = [];
        while (true)
        {
            var state = cluster.Current();
            var all = SavedMount.All(state);
            var due = all.FindAll(each => each.IsDue(state));
            attempted = attempted.Where(each => cluster.Clock.GetElapsedTime(each.Value) < RetryDelay).ToDictionary();
            foreach (var saved in due.Where(each => each.Failure is null || !attempted.ContainsKey(each.Mount)))
            {
                await RestoreAsync(saved.Mount, token);
                attempted[saved.Mount] = cluster.Clock.GetTimestamp();
            }

            await cluster.ChangeAsync(
                state.Revision,
                change =>
                    change.Key.Name.StartsWith(SavedMount.Prefix, StringComparison.Ordinal)
                    || (all.Count > 0 && change.Key.Kind == Node.KindName),
                due.Count > 0 ? RetryDelay : LongestWait,
                token
            );
        }
    }

    /// <summary>Does nothing unless it is due. The outcome goes into its record.</summary>
    public async Task RestoreAsync(BindMount mount, CancellationToken token)
    {
        var state = cluster.Current();
        if (
            state.Read<SavedMount>(mount.RecordName()) is not { } saved
            || !saved.IsDue(state)
            || BackupSettings.Of(state) is not { } settings
        )
            return;
        var request = saved.OpenRequest(state);
        var next = saved with { Requested = null };
        try
        {
            BindMountCall call = new()
            {
                Restore = new()
                {
                    Repository = settings.Target(unseal).ForVolumes(mount.Namespace),
                    Snapshot = request is null
                        ? saved.ToSnapshot()
                        : new() { Id = request.Snapshot, Bytes = request.Bytes },
                },
                Overwrite = request?.Overwrite == true,
            };
            var result = await cluster.AskAsync(mount, call, token);
            next =
                result.Snapshot.Length > 0 || (request is null && result.Lineage == saved.Lineage)
                    ? saved.Confirmed(state, result.Lineage)
                    : next with
                    {
                        Failure = request is null ? "the node has another directory at that path" : "the path exists",
                    };
        }
        catch (Exception failure) when (failure is IOException or VolumeOperationException)
        {
            next = next with { Failure = failure.Message };
        }

        if (next != saved)
            await cluster.WriteAsync([state.Put(mount.RecordName(), next)], token); // a newer request wins
    }
}
