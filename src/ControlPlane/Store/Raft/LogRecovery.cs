namespace Orchestrator.ControlPlane.Store.Raft;

/// <summary>What is done to a log before it is opened. The library applies entries from its first moment on, and believes its checkpoint.</summary>
static class LogRecovery
{
    /// <summary>
    /// Checks everything that will be read, finds the end of the log, and ends it there. What was being written when the power was cut ends it; so would an entry that is
    /// damaged behind a checkpoint that the power cut made old, which is half a minute at the most: the two can't be told apart.
    /// </summary>
    /// <param name="snapshot">The index of the latest snapshot: entries up to there may be gone.</param>
    /// <exception cref="CorruptLogException">An entry, or what says where they end, is not what was written.</exception>
    /// <exception cref="CorruptMemberException">Term and vote are not what was written.</exception>
    public static void Run(LogFiles log, long snapshot)
    {
        Directory.CreateDirectory(log.Directory);
        var truncation = new TruncationMark(log);
        var mark = truncation.Read();
        var hasChecksums = mark == TruncationMark.Everything;
        VoteFile.Verify(log.Vote, hasChecksums);
        var (committed, noted) = LaggingCheckpoint.Read(log.Checkpoint, hasChecksums);
        if (mark < committed && (snapshot < committed || mark == 0)) throw truncation.Damaged();
        noted = long.Max(noted, committed);
        var last = log.LastWhole(after: snapshot, most: mark ?? noted);
        if (last < long.Min(noted, mark ?? noted)) throw new CorruptLogException(log.PlaceOf(last + 1).File, log.DamageOf(last + 1));
        Failpoints.Reach(Failpoint.Recovering);
        LaggingCheckpoint.Write(log.Checkpoint, committed, last);
        Failpoints.Reach(Failpoint.Recovered);
        log.Forget(last);
        if (!hasChecksums) truncation.Begin();
    }
}
