using System.Text;
using DotNext.IO;
using DotNext.IO.Log;
using DotNext.Net.Cluster.Consensus.Raft;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Store;
using Orchestrator.Store.Raft;

namespace Orchestrator.ControlPlane.Tests.Store;

/// <summary>A member's log without a cluster: the test is its leader. Entries are written "TERM:TEXT".</summary>
sealed class LoneLog : IAsyncDisposable
{
    readonly MemberFile _members;
    readonly RaftMachine _machine;

    public LoneLog(string directory, int segmentBytes = 1 << 20)
    {
        Options = RaftMember.Alone(directory) with { LogSegmentBytes = segmentBytes };
        _members = new MemberFile(RaftStateLog.MembersPath(Options));
        var snapshots = new SnapshotDirectory(RaftStateLog.SnapshotsPath(Options));
        _machine = new RaftMachine(Tally, snapshots, new Proposals(), _members, Options, bug => Assert.Fail(bug.ToString()), NullLogger.Instance);
        _machine.Restore();
        Log = new RaftLog(Options, _machine);
    }

    public StoreOptions Options { get; }

    public Tally Tally { get; } = new();

    public RaftLog Log { get; }

    public static BinaryLogEntry Entry(string written) => new()
    {
        Term = long.Parse(written.Split(':')[0]),
        Content = (byte[])[.. new byte[Proposals.HeadBytes], .. Encoding.UTF8.GetBytes(written.Split(':')[1])],
    };

    /// <summary>What a log has behind its snapshot.</summary>
    public static async Task<List<string>> ReadAsync(RaftLog log, long snapshot) => await log.ReadAsync(new Reader(), snapshot + 1, log.Last, CancellationToken.None);

    public Task<List<string>> ReadAsync() => ReadAsync(Log, _machine.Snapshot?.Index ?? 0);

    /// <param name="entries">Null stands for a connection that breaks.</param>
    public async Task FollowAsync(long index, params string?[] entries) => await Log.FollowAsync(new Request(entries), index, CancellationToken.None);

    public async Task LeadAsync(string entry)
    {
        await Log.Vote.ChangeAsync(_ => new Vote(Entry(entry).Term, null), CancellationToken.None);
        await Log.LeadAsync(Entry(entry), CancellationToken.None);
    }

    public async Task CommitAsync(long index)
    {
        Log.Commit(index);
        await Log.WaitForAppliedAsync(index, CancellationToken.None);
    }

    /// <summary>A leader's snapshot of an empty state.</summary>
    public async Task InstallAsync(long index, long term)
    {
        var file = Options.DataDirectory + ".sent";
        File.Delete(file);
        SnapshotFile.Write(file, index, term, new Tally().Freeze());
        await Log.InstallAsync(new RaftSnapshot(file, index, term, new FileInfo(file).Length), index, CancellationToken.None);
    }

    /// <summary>The data directory as a process would find it that was killed now.</summary>
    public string Killed()
    {
        var copy = $"{Options.DataDirectory}.{Guid.NewGuid():N}";
        foreach (var file in Directory.EnumerateFiles(Options.DataDirectory, "*", SearchOption.AllDirectories))
        {
            var target = Path.Combine(copy, Path.GetRelativePath(Options.DataDirectory, file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!); // below the copy
            File.Copy(file, target);
        }

        return copy;
    }

    public async ValueTask DisposeAsync()
    {
        await Log.DisposeAsync();
        _members.Dispose();
    }

    sealed class Request(string?[] entries) : ILogEntryProducer<BinaryLogEntry>
    {
        int _next;

        public long RemainingCount => entries.Length - _next;

        public BinaryLogEntry Current { get; private set; }

        public ValueTask<bool> MoveNextAsync()
        {
            Current = Entry(entries[_next++] ?? throw new IOException("The leader is gone."));
            return ValueTask.FromResult(true);
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }

    sealed class Reader : ILogEntryConsumer<IRaftLogEntry, List<string>>
    {
        public async ValueTask<List<string>> ReadAsync<TEntry, TList>(TList entries, long? snapshotIndex, CancellationToken token)
            where TEntry : IRaftLogEntry
            where TList : IReadOnlyList<TEntry>
        {
            List<string> written = [];
            foreach (var entry in entries)
                written.Add($"{entry.Term}:{Encoding.UTF8.GetString([.. (await entry.ToByteArrayAsync(token: token)).Skip(Proposals.HeadBytes)])}");
            return written;
        }
    }
}
