using Orchestrator.Contracts;

namespace Orchestrator.Store.Raft.Wal;

/// <summary>Where a member has its entries and its vote.</summary>
sealed record LogDirectory(string Root)
{
    /// <summary>See <see cref="SegmentedLog"/>.</summary>
    public string Entries => Path.Combine(Root, "wal");

    /// <summary>See <see cref="VoteFile"/>.</summary>
    public string Vote => Path.Combine(Root, "state");

    public static LogDirectory Of(StoreOptions options) => new(Path.Combine(options.DataDirectory, "log"));

    /// <summary>Opens the entries: those that are there, those of an earlier release, or none.</summary>
    /// <exception cref="CorruptLogException">An entry is not what was written.</exception>
    /// <exception cref="CorruptMemberException">Term and vote are not what was written.</exception>
    public SegmentedLog Open(int segmentBytes, (long Index, long Term) snapshot)
    {
        Directory.CreateDirectory(Root);
        var paged = new PagedLog(Root);
        VoteFile.Verify(Vote, hasChecksum: paged.IsInUse ? paged.HasChecksums : Directory.Exists(Entries));
        if (paged.IsInUse && Directory.Exists(Entries)) Directory.Delete(Entries, recursive: true); // of a try that broke off, or of before a downgrade
        DirectoryFlush.Flush(Root); // the vote first: where there are entries, it is not new
        Directory.CreateDirectory(Entries);
        DirectoryFlush.Flush(Root);
        DirectoryFlush.Flush(Path.GetDirectoryName(Root)!); // the data directory
        var log = new SegmentedLog(Entries, segmentBytes, snapshot);
        try
        {
            if (paged.IsInUse) paged.CopyTo(log);
            paged.Retire();
            return log;
        }
        catch
        {
            log.Dispose();
            if (paged.IsInUse) Directory.Delete(Entries, recursive: true); // it may be what fills the disk
            throw;
        }
    }

    /// <summary>Takes all entries away, durably; term and vote stay.</summary>
    public void Clear()
    {
        new PagedLog(Root).Delete();
        if (!Directory.Exists(Entries)) return;
        foreach (var file in Directory.GetFiles(Entries)) File.Delete(file);
        DirectoryFlush.Flush(Entries);
    }
}
