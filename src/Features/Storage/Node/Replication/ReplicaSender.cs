using Orchestrator.Contracts;
using Orchestrator.Model.Values;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.NodeAgent.Volumes.Backups;
using Orchestrator.NodeAgent.Volumes.Sized;
using Orchestrator.Reconcile.Pods;

namespace Orchestrator.NodeAgent.Volumes.Replication;

/// <summary>The primary's end of one call. It keeps the last acknowledged snapshots, and those that it is sending.</summary>
sealed class ReplicaSender(
    IReadOnlyList<NodeVolume> volumes,
    IReadOnlyList<SnapshotStore> stores,
    ReplicaChannel channel,
    ClaimUsers users,
    IContainerCommands runtime
)
{
    /// <summary>A disk that needs longer for a snapshot costs lag, and not the application's time.</summary>
    const int MaxPauseSeconds = 5;

    /// <summary>What the standby has of each volume; null if nothing.</summary>
    List<Snapshot?> _parents = [];
    List<Snapshot>? _sent;
    long _sequence;
    bool _wasIdle = true,
        _isFinal;

    public async Task RunAsync(CancellationToken cancel)
    {
        await channel.SendAsync(
            new() { Snapshots = new() { Volumes = { stores.Select(store => store.Describe()) } } },
            cancel
        );
        await foreach (var frame in channel.ReadAsync(cancel))
        {
            if (frame.Snapshots is { } standby)
                await DiskWork.RunAsync(() => ChooseParents(standby));
            else if (frame.Round is { } round)
                await channel.SendAsync(new() { End = await SendRoundAsync(round, cancel) }, cancel);
            else if (frame.Ack is { } ack && (_sent is not null || _isFinal))
                await DiskWork.RunAsync(() => Acknowledge(ack));
        }
    }

    void ChooseParents(ReplicaSnapshots standby)
    {
        _parents = [];
        foreach (var (store, theirs) in stores.Zip(standby.Volumes))
        {
            var own = store.All();
            _sequence = own.Select(each => each.Sequence)
                .Concat(theirs.Snapshots.Select(each => each.Sequence))
                .Append(_sequence)
                .Max();
            _parents.Add(own.FindLast(each => theirs.Snapshots.Any(other => other.Uuid == each.Id)));
            if (_parents[^1] is null && theirs.Snapshots.Any(each => IsLater(each, own)))
                throw new IOException(
                    "the standby is newer than its primary, whose disk seems to have been reverted; "
                        + "promote the standby, or delete its PersistentVolume"
                );
            store.KeepOnly(_parents[^1]);
        }
    }

    // Numbers alone start over with a new standby, and a clock may be wrong.
    static bool IsLater(ReplicaSnapshot theirs, List<Snapshot> own) =>
        own.Exists(each => each.IsAccepted)
        && own.TrueForAll(each => theirs.Sequence > each.Sequence && theirs.UnixMilliseconds > each.UnixMilliseconds);

    async Task<ReplicaInstant> SendRoundAsync(ReplicaRound round, CancellationToken cancel)
    {
        if (_isFinal = round.Final)
            await users.WaitUntilGoneAsync(volumes, cancel);
        RequireNoSubvolumes();
        // While it is busy, the check would cost a second flush in each round.
        if (!(_wasIdle && await DiskWork.RunAsync(IsUnchanged)))
        {
            await RequireSpaceAsync(cancel);
            _sent = await SnapshotAsync(++_sequence, cancel);
            RequireNoSubvolumes();
            _wasIdle = _sent
                .Zip(_parents)
                .All(each => each.First.Subvolume.LastChange == each.Second?.Subvolume.LastChange);
            foreach (var (index, snapshot) in _sent.Index())
            {
                await using var send = BtrfsProcess.Send(snapshot, _parents[index]);
                await channel.SendStreamAsync(index, send.Output, cancel);
                await send.FinishAsync(cancel);
            }
        }

        if (round.Final)
            users.RequireNone(volumes);
        var current = _sent ?? [.. _parents.OfType<Snapshot>()];
        return new()
        {
            Sequence = current[0].Sequence,
            UnixMilliseconds = round.UnixMilliseconds,
            Uuids = { current.Select(each => each.Id) },
        };
    }

    bool IsUnchanged() =>
        stores.Zip(_parents).All(each => each.Second is { } parent && each.First.IsUnchangedSince(parent));

    void Acknowledge(ReplicaInstant ack)
    {
        foreach (var (index, snapshot) in (_sent ?? [.. _parents.OfType<Snapshot>()]).Index())
        {
            _parents[index] = stores[index].Accept(snapshot, ack.UnixMilliseconds);
            stores[index].KeepOnly(_parents[index]);
        }

        _sent = null;
    }

    /// <summary>Snapshots of several filesystems are of one instant only while nothing writes.</summary>
    async Task<List<Snapshot>> SnapshotAsync(long sequence, CancellationToken cancel)
    {
        if (stores.Count == 1)
            return await TakeAsync();
        await Task.WhenAll(stores.Select(store => DiskWork.RunAsync(store.Flush))); // shortens the pause
        var before = Containers();
        List<string> running = [.. before.Where(each => each.Stage == ContainerStage.Running).Select(each => each.Id)];
        var taking = Task.FromResult<List<Snapshot>>([]);
        try
        {
            var taken = await ContainerPause.DuringAsync(
                runtime,
                running,
                MaxPauseSeconds,
                limit => (taking = TakeAsync()).WaitAsync(limit),
                cancel,
                $"the snapshots took more than {MaxPauseSeconds} s, so the pods were resumed"
            );
            return Containers().Except(before).FirstOrDefault(each => !running.Contains(each.Id)) is { } late
                ? throw new IOException($"container {late.Name} of pod {late.Pod} started during the snapshots")
                : taken;
        }
        finally
        {
            await ((Task)taking).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // the next call needs the stores
        }

        async Task<List<Snapshot>> TakeAsync() =>
            [.. await Task.WhenAll(stores.Select(store => DiskWork.RunAsync(() => store.Take(sequence))))];
    }

    List<ClaimContainer> Containers() => [.. volumes.SelectMany(users.ContainersOf).Distinct()];

    async Task RequireSpaceAsync(CancellationToken cancel)
    {
        foreach (var (volume, store) in volumes.Zip(stores))
        {
            if (await store.HasRoomAsync(cancel))
                continue;
            await DiskWork.RunAsync(() => store.KeepOnly(null));
            throw new IOException(TooFull(volume.Claim, store.Image));
        }
    }

    public static string TooFull(string claim, SizedImage image) =>
        $"the volume of claim {claim} has less than {ByteSize.Text(image.ReserveBytes)} free, which a snapshot needs; "
        + "raise its storage request";

    void RequireNoSubvolumes()
    {
        if (
            volumes.Zip(stores).FirstOrDefault(each => Subvolume.HasChildren(each.Second.Image.Root)).First is
            { } volume
        )
            throw new IOException(
                $"the volume of claim {volume.Claim} contains a btrfs subvolume, which a standby would lack; "
                    + "replace it with a directory"
            );
    }
}
