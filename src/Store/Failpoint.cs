namespace Orchestrator.Store;

/// <summary>The places in a store where a test makes it stop, wait or fail, to see that nothing is lost whatever happens there.</summary>
enum Failpoint
{
    /// <summary>A leader is about to propose a batch of commands.</summary>
    Proposing,

    /// <summary>A batch is committed and applied, and its writers have no answer yet.</summary>
    Answering,

    /// <summary>A leader's entry is about to be written.</summary>
    Appending,

    /// <summary>A leader's entry is written and not known to be flushed.</summary>
    Appended,

    /// <summary>Entries of a leader have arrived and are not written.</summary>
    Receiving,

    /// <summary>A new segment of the log has its name, which is not flushed.</summary>
    SegmentNamed,

    /// <summary>Entries that another leader does not have are about to be taken away.</summary>
    Truncating,

    /// <summary>The checkpoint no longer speaks of entries that are about to be taken away.</summary>
    TruncationMarked,

    /// <summary>What is behind the end of the log is erased, and that is not flushed.</summary>
    Erased,

    /// <summary>Entries are taken away, and the leader's are not in their place.</summary>
    Truncated,

    /// <summary>Entries of a leader are written and not flushed.</summary>
    Flushing,

    /// <summary>Entries of a leader are flushed and not acknowledged.</summary>
    Acknowledging,

    /// <summary>An index is about to be committed: the log flushes what is before it.</summary>
    Committing,

    /// <summary>An index is committed and perhaps not applied.</summary>
    Committed,

    /// <summary>A committed entry is about to be applied.</summary>
    Applying,

    /// <summary>An entry is applied, and the log does not know yet.</summary>
    Applied,

    /// <summary>A snapshot is written and not flushed.</summary>
    SnapshotFlushing,

    /// <summary>A snapshot is flushed and has no name yet.</summary>
    SnapshotPublishing,

    /// <summary>A snapshot has its name, which is not flushed.</summary>
    SnapshotPublished,

    /// <summary>Older snapshots are about to be deleted.</summary>
    SnapshotsDeleting,

    /// <summary>A leader has begun to send its snapshot.</summary>
    SnapshotSending,

    /// <summary>A leader's snapshot has begun to arrive.</summary>
    SnapshotReceiving,

    /// <summary>A leader's snapshot has arrived and is not verified.</summary>
    SnapshotReceived,

    /// <summary>A leader's snapshot is accepted, and the state is not built from it.</summary>
    SnapshotLoading,

    /// <summary>A starting member is about to load its latest snapshot.</summary>
    Restoring,

    /// <summary>A starting member has found the end of its log, and what is behind it is still on disk.</summary>
    Recovering,

    /// <summary>A starting member has erased what was behind the end of its log, and not noted where that is.</summary>
    Recovered,

    /// <summary>A damaged member has the leader's snapshot beside its own data.</summary>
    Rebuilding,

    /// <summary>A damaged member has thrown log and snapshots away, and the leader's is not in their place.</summary>
    RebuildCleared,

    /// <summary>A member has new data, and is still noted as damaged.</summary>
    Rebuilt,

    /// <summary>A new term or a vote is about to be written.</summary>
    Voting,

    /// <summary>A new term or a vote is on disk, and nobody is told yet.</summary>
    Voted,

    /// <summary>A leader is about to change who the members are.</summary>
    MembersChanging,

    /// <summary>The new members are on disk, without their checksum.</summary>
    MembersSaved,

    /// <summary>A change of the members is committed, and who asked for it has no answer yet.</summary>
    MembersChanged,

    /// <summary>A leader is about to confirm a read with a majority.</summary>
    ReadConfirming,

    /// <summary>A majority has confirmed a read, whose index is not taken yet.</summary>
    ReadConfirmed,

    /// <summary>A read has its index, which may not be applied here.</summary>
    ReadCatchingUp,

    /// <summary>A watch has taken revisions from the history, and not handed them on.</summary>
    WatchDelivering,

    /// <summary>A backup is on disk and not sent.</summary>
    BackupWritten,

    /// <summary>A write is about to be sent on to the leader.</summary>
    Forwarding,

    /// <summary>A write for another server is done, and that server is not told yet.</summary>
    ForwardAnswering,
}

/// <summary>What is done at a <see cref="Failpoint"/>. Nothing but this assembly's tests can set it; unset, a place costs one comparison.</summary>
static class Failpoints
{
    static Action<Failpoint>? _reached;

    /// <param name="reached">Called on the thread that comes to a place, which goes on when it returns and fails with what it throws.</param>
    public static void Set(Action<Failpoint>? reached) => _reached = reached;

    public static void Reach(Failpoint at) => _reached?.Invoke(at);
}
