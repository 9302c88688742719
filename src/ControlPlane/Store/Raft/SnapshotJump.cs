using System.Runtime.CompilerServices;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;

namespace Orchestrator.ControlPlane.Store.Raft;

/// <summary>
/// Takes the library's two loops over the gap that a leader's snapshot leaves in the log. Each notes where it is outside of its lock (6.12.0, which is pinned): overtaken
/// by a snapshot, it reads entries that were never there, and a sound log fails as a damaged one.
/// </summary>
sealed class SnapshotJump(IStateMachine machine) : IStateMachine
{
    long _installed;

    /// <summary>Set when it is open, which is before any leader is heard.</summary>
    public WriteAheadLog? Log { get; set; }

    public ISnapshot? Snapshot => machine.Snapshot;

    public ValueTask<long> ApplyAsync(LogEntry entry, CancellationToken token) => entry.IsSnapshot ? InstallAsync(entry, token) : machine.ApplyAsync(entry, token);

    public ValueTask ReclaimGarbageAsync(long watermark, CancellationToken token) => machine.ReclaimGarbageAsync(watermark, token);

    /// <summary>Before the loop that applies is woken: it may have put its older index over the snapshot's.</summary>
    public void KeepApplied()
    {
        var installed = Volatile.Read(ref _installed);
        if (Log?.LastAppliedIndex < installed) SetApplied(Log, installed);
    }

    /// <summary>The library holds both loops off meanwhile.</summary>
    async ValueTask<long> InstallAsync(LogEntry snapshot, CancellationToken token)
    {
        var index = await machine.ApplyAsync(snapshot, token);
        SetUnflushed(Log!, index + 1); // it has handed the snapshot over
        Volatile.Write(ref _installed, index);
        return index;
    }

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "set_UnflushedIndex")]
    static extern void SetUnflushed(WriteAheadLog log, long index);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "set_LastAppliedIndex")]
    static extern void SetApplied(WriteAheadLog log, long index);
}
