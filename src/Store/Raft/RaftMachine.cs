using System.Diagnostics;
using DotNext.IO;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.Membership;
using Microsoft.Extensions.Logging;
using Orchestrator.Store.Raft.Wal;

namespace Orchestrator.Store.Raft;

/// <summary>
/// Feeds committed entries to the replicated state, and writes and installs its snapshots. Applying never waits for
/// a snapshot: one is written in the background from a frozen state. One caller at a time feeds it.
/// </summary>
sealed partial class RaftMachine(
    IReplicatedState state, SnapshotDirectory snapshots, Proposals proposals, IClusterConfigurationStorage members, StoreOptions options, Action<Exception> broken, ILogger log)
    : IAsyncDisposable
{
    const int CopyBytes = 128 * 1024;

    Task _loading = Task.CompletedTask;
    Task _writing = Task.CompletedTask;
    volatile bool _wanted;
    long _applied;
    long _entriesSinceSnapshot;
    long _bytesSinceSnapshot;

    // What was written down last, before it was compressed. A snapshot waits for as much log: writing one costs its size, which the log
    // pays for, and a member that fetches a large one has the time to do so before the log goes on from the next.
    long _stateBytes;

    public RaftSnapshot? Snapshot => snapshots.Latest;

    /// <summary>Is told the index of each snapshot of this member's own, on the thread that has written it.</summary>
    public Action<long>? Published { get; set; }

    /// <summary>The index of the last entry, or snapshot, that is in the state.</summary>
    public long AppliedIndex => Interlocked.Read(ref _applied);

    /// <summary>Loads the latest snapshot. Before the log is opened, which replays what came after it.</summary>
    public void Restore()
    {
        if (snapshots.Latest is { } latest)
        {
            Failpoints.Reach(Failpoint.Restoring);
            SnapshotFile.Read(latest.Path, stream => state.Load(stream, latest.Index));
            Interlocked.Exchange(ref _applied, latest.Index);
        }
    }

    /// <summary>Has a snapshot written with the next entry.</summary>
    public void WantSnapshot() => _wanted = true;

    /// <summary>The latest snapshot's file. Open, it can be read though a later one takes its place.</summary>
    public SnapshotOnDisk? OpenSnapshot()
    {
        while (snapshots.Latest is { } latest)
        {
            try
            {
                return new SnapshotOnDisk(latest.Index, new FileStream(latest.Path, FileMode.Open, FileAccess.Read, FileShare.Read | FileShare.Delete, CopyBytes));
            }
            catch (FileNotFoundException) when (snapshots.Latest != latest)
            {
                // A later one has just taken its place.
            }
        }

        return null;
    }

    /// <summary>Completes when a snapshot that was accepted last is in the state.</summary>
    public Task Loaded() => Volatile.Read(ref _loading);

    public async ValueTask ApplyAsync(LogRecord entry, ReadOnlyMemory<byte> content)
    {
        await _loading;
        Failpoints.Reach(Failpoint.Applying);
        if (entry.IsConfiguration) await members.SaveConfigurationAsync(new BinaryLogEntry { Content = content, Term = entry.Term }, entry.Index);
        else if (!content.IsEmpty) Apply(content.Span, entry.Index); // a new leader's first entry is empty
        Interlocked.Exchange(ref _applied, entry.Index);
        _entriesSinceSnapshot++;
        _bytesSinceSnapshot += content.Length;
        if (_wanted || ((_entriesSinceSnapshot >= options.SnapshotEveryEntries || _bytesSinceSnapshot >= options.SnapshotEveryBytes)
            && _bytesSinceSnapshot >= Interlocked.Read(ref _stateBytes)))
        {
            StartSnapshot(entry.Index, entry.Term);
        }

        Failpoints.Reach(Failpoint.Applied);
    }

    /// <summary>
    /// Takes a leader's snapshot. It is accepted when it is whole and durable; building the state from it is left to
    /// the background, because the leader's request would time out meanwhile. Entries and reads wait for that.
    /// </summary>
    public async ValueTask<RaftSnapshot> InstallAsync(IDataTransferObject snapshot, long index, CancellationToken token)
    {
        await _loading;
        var file = snapshots.NewFile();
        try
        {
            await using var received = new FileStream(file, FileMode.Create, FileAccess.Write, FileShare.None, CopyBytes, useAsync: true);
            Failpoints.Reach(Failpoint.SnapshotReceiving);
            await snapshot.WriteToAsync(received, CopyBytes, token);
        }
        catch
        {
            File.Delete(file);
            throw;
        }

        Failpoints.Reach(Failpoint.SnapshotReceived);
        snapshots.Publish(file, index); // throws when it is not whole
        SnapshotReceived(index);
        if (index > AppliedIndex)
        {
            Volatile.Write(ref _loading, Task.Factory.StartNew(
                () => Load(index), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default));
        }

        return snapshots.Latest!; // that one, or a later one of its own
    }

    public void DeleteSnapshotsBefore(long index)
    {
        Failpoints.Reach(Failpoint.SnapshotsDeleting);
        snapshots.DeleteBefore(index);
    }

    /// <summary>Waits for work in the background to end. When nothing feeds it any more.</summary>
    public async ValueTask DisposeAsync()
    {
        await _writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Loaded().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    void Apply(ReadOnlySpan<byte> bytes, long index)
    {
        var started = Stopwatch.GetTimestamp();
        try
        {
            proposals.Applied(bytes, state.Apply(bytes[Proposals.HeadBytes..], index, proposals.MeaningOf(bytes)));
        }
        catch (Exception bug) when (bug is not Contracts.Security.MissingKeyException) // that one only fails the log
        {
            broken(new InvalidOperationException($"Applying entry {index} failed, which is a bug: {bug.Message}", bug));
            throw;
        }

        StoreMetrics.Applied(Stopwatch.GetElapsedTime(started));
    }

    void StartSnapshot(long index, long term)
    {
        if (!_writing.IsCompleted)
        {
            return;
        }

        _wanted = false;
        _entriesSinceSnapshot = 0;
        _bytesSinceSnapshot = 0;
        var write = state.Freeze();
        _writing = Task.Factory.StartNew(
            () => WriteSnapshot(index, term, write), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    void WriteSnapshot(long index, long term, Action<Stream> write)
    {
        var started = Stopwatch.GetTimestamp();
        var file = snapshots.NewFile();
        try
        {
            Interlocked.Exchange(ref _stateBytes, SnapshotFile.Write(file, index, term, write));
            snapshots.Publish(file, index);
            SnapshotWritten(index, Stopwatch.GetElapsedTime(started).TotalMilliseconds);
            Published?.Invoke(index);
        }
        catch (IOException cause)
        {
            // A full disk: the log just stays longer, and the next interval tries again.
            File.Delete(file);
            SnapshotFailed(cause, index);
        }
        catch (Exception bug)
        {
            broken(new InvalidOperationException($"Writing the snapshot at {index} failed, which is a bug: {bug.Message}", bug));
            throw;
        }
    }

    void Load(long index)
    {
        try
        {
            Failpoints.Reach(Failpoint.SnapshotLoading);

            // The latest by now may be later than the one accepted, never earlier.
            Restore();
        }
        catch (Exception bug)
        {
            broken(new InvalidOperationException($"Loading the snapshot at {index} failed: {bug.Message}", bug));
            throw;
        }
    }

    [LoggerMessage(2001, LogLevel.Debug, "Snapshot at index {Index} written in {Milliseconds:0} ms")]
    partial void SnapshotWritten(long index, double milliseconds);

    [LoggerMessage(2002, LogLevel.Warning, "Snapshot at index {Index} could not be written; the log grows until the next one")]
    partial void SnapshotFailed(Exception cause, long index);

    [LoggerMessage(2003, LogLevel.Information, "Snapshot at index {Index} received from the leader")]
    partial void SnapshotReceived(long index);
}
