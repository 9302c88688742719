using Orchestrator.Contracts;
using Orchestrator.NodeAgent.Volumes.Moves;

namespace Orchestrator.NodeAgent.Volumes.Backups;

/// <summary>Copies a volume as of one instant. Only the last changes are copied while its pods are frozen.</summary>
sealed class ConsistentCopy : IDisposable
{
    /// <summary>The second pass takes what changed during the first, which may have been long.</summary>
    const int LivePasses = 2;

    /// <summary>Asynchronous writes can complete after the freeze.</summary>
    const int MaxFrozenPasses = 3;

    /// <summary>btrfs reserves some hundred KiB for each new file until its next commit.</summary>
    const int ChangesPerSpaceCheck = 64;

    readonly string _source,
        _target;
    readonly SpaceGuard? _guard;
    readonly ChangeTracker _tracker;
    readonly TreeSender _sender;
    readonly TreeReceiver _receiver;
    long _changes;

    /// <param name="guard">With one, files become reflinks.</param>
    public ConsistentCopy(
        string source,
        string target,
        long bytes,
        SpaceGuard? guard,
        Action requireSpace,
        TimeProvider clock
    )
    {
        (_source, _target, _guard) = (source, target, guard);
        _receiver = new(target, requireSpace);
        _tracker = new(source, clock);
        _sender = new(source, bytes, clock)
        {
            Tracker = _tracker,
            TryReflink = guard is null ? null : entry => guard.Clone(() => _receiver.TryReflink(entry)),
        };
    }

    /// <summary>Makes all copies, with one freeze.</summary>
    public static async Task<(IReadOnlyList<TreeDigest> Trees, DateTimeOffset Instant)> MakeAsync(
        IReadOnlyList<ConsistentCopy> copies,
        BackupPods pods,
        CancellationToken cancel
    )
    {
        for (var pass = 0; pass < LivePasses; pass++)
        {
            foreach (var copy in copies)
                await copy.OnCopyAsync(() => copy.Pass(pods, cancel));
        }

        var sources = new TreeDigest?[copies.Count];
        DateTimeOffset instant;
        bool hasMissed;
        do // at most twice, since nothing is tracked after the first time
        {
            instant = await pods.WithHooksAsync(() => pods.AtOneInstantAsync(FinalPassesAsync, cancel), cancel);
            hasMissed = false;
            foreach (var (copy, source) in copies.Zip(sources))
            {
                copy._tracker.Stop();
                hasMissed |=
                    source is null && await DiskWork.RunAsync(() => copy._sender.HasMissedWrite(instant, cancel));
            }
        } while (hasMissed);

        List<TreeDigest> trees = [];
        foreach (var (copy, source) in copies.Zip(sources))
        {
            TreeDigest? copied = null;
            await copy.OnCopyAsync(() => copied = TreeDigest.Of(copy._target, cancel));
            trees.Add(copied is not null && copied.Hash == (source ?? copied).Hash ? copied : throw OtherWriter());
        }

        return (trees, instant);

        async Task FinalPassesAsync(CancellationToken limit)
        {
            foreach (var (index, copy) in copies.Index())
                await copy.OnCopyAsync(() => sources[index] = copy.FinalPass(pods, limit));
        }
    }

    public void Dispose()
    {
        _tracker.Dispose();
        _receiver.Dispose();
    }

    /// <returns>The volume's digest if changes are not tracked, as only that shows another writer then.</returns>
    TreeDigest? FinalPass(BackupPods pods, CancellationToken cancel)
    {
        for (var pass = 0; pass < MaxFrozenPasses; pass++)
        {
            Pass(pods, cancel);
            if (!_tracker.IsTracking)
                return TreeDigest.Of(_source, cancel);
            if (!_tracker.HasChanges())
                return null;
        }

        throw OtherWriter();
    }

    void Pass(BackupPods pods, CancellationToken cancel)
    {
        _tracker.MarkChanged(OpenFiles.OfPods(pods.RunningUids()));
        _sender.Pass(Apply, _ => { }, cancel);
    }

    void Apply(CopyChange change)
    {
        if (++_changes % ChangesPerSpaceCheck == 0)
            _guard?.RequireSpace();
        _receiver.Apply(change);
    }

    Task OnCopyAsync(Action work) => _guard?.UseCopyAsync(() => DiskWork.RunAsync(work)) ?? DiskWork.RunAsync(work);

    static IOException OtherWriter() =>
        new("the volume changed while its pods were paused: something else writes to it");
}
