using Orchestrator.Contracts;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Model.Values;
using Orchestrator.Reconcile.Volumes.Replication;

namespace Orchestrator.Volumes.Replication;

/// <summary>Keeps one standby current, or only learns what it has.</summary>
sealed class ReplicaStream(VolumeCluster cluster, ReplicaGroup group, StandbySet set)
{
    /// <summary>From the start of one round to the next. After each snapshot, overwrites are copied again.</summary>
    static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    /// <summary>The rounds of several claims pause their containers.</summary>
    static readonly TimeSpan GroupInterval = TimeSpan.FromSeconds(5);

    /// <summary>After a long round. More would only make the next increment larger, and its round longer.</summary>
    static readonly TimeSpan MinRest = TimeSpan.FromSeconds(1);

    static readonly TimeSpan FirstRetry = TimeSpan.FromSeconds(1),
        LongestRetry = TimeSpan.FromSeconds(15);

    readonly StandbyProgress _progress = cluster.Replication.Of(set);
    TimeSpan _retry = FirstRetry;

    /// <summary>A promotion makes its own last round, which another call would interrupt.</summary>
    public static bool IsBeingPromoted(ClusterState state, StandbySet set) =>
        state
            .All<VolumeMove>(VolumeMove.KindName)
            .Where(move => move.IsActive() && move.Status.Phase >= VolumeOperationPhase.Finalizing)
            .Any(move => move.Status.Volumes.Any(volume => set.Volumes.Any(each => each.Name == volume.To)));

    /// <summary>Runs until it is cancelled.</summary>
    /// <param name="sends">False while the primary is away, and for a standby that is being replaced.</param>
    public async Task RunAsync(bool sends, CancellationToken token)
    {
        while (true)
        {
            try
            {
                while (IsBeingPromoted(cluster.Current(), set))
                    await Task.Delay(FirstRetry, cluster.Clock, token);
                await ConnectAsync(sends, token);
                await Task.Delay(Timeout.InfiniteTimeSpan, token);
            }
            catch (Exception failure) when (!token.IsCancellationRequested)
            {
                _progress.Failed(failure.Reason(), failure is StandbyException);
                await Task.Delay(_retry, cluster.Clock, token);
                _retry = Backoff.Next(_retry, LongestRetry);
            }
        }
    }

    async Task ConnectAsync(bool sends, CancellationToken token)
    {
        await using ReplicaLink link = new(cluster, group, set);
        var held = await link.OpenStandbyAsync(token);
        _progress.Reported(held);
        if (!sends || held.Writable)
            return;
        _progress.Reported(await link.OpenPrimaryAsync(token));
        while (true)
        {
            var started = cluster.Clock.GetTimestamp();
            _progress.Acknowledged(await link.RoundAsync(isFinal: false, token), started);
            _retry = FirstRetry;
            var took = cluster.Clock.GetElapsedTime(started);
            var interval = group.Members.Count > 1 ? GroupInterval : Interval;
            var rest = Math.Max((interval - took).Ticks, MinRest.Ticks);
            await Task.Delay(TimeSpan.FromTicks(rest), cluster.Clock, token);
        }
    }
}
