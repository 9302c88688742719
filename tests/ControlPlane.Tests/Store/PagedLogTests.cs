using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;
using Orchestrator.Store;
using Orchestrator.Store.Raft;
using Orchestrator.Store.Raft.Wal;

namespace Orchestrator.ControlPlane.Tests.Store;

/// <summary>The log of an earlier release, written by the library as it was there.</summary>
public sealed class PagedLogTests : IDisposable
{
    const int Committed = 60;

    /// <summary>More than one file of heads has, and one that lies in two files of contents.</summary>
    static readonly string[] Written = [.. Enumerable.Range(1, 70).Select(index => $"7:{index}{new string('x', index == 30 ? 5 << 20 : index)}")];

    readonly TempDirectory _temp = new();

    string Data => _temp["member"];

    string Root => Path.Combine(Data, "log");

    string Mark => Path.Combine(Root, "truncated");

    public void Dispose() => _temp.Dispose();

    [Fact]
    public async Task It_is_taken_over_once_with_its_term_and_what_was_committed()
    {
        await WriteAsync(Written);
        await using (var log = new LoneLog(Data))
        {
            Assert.Equal(Written, await log.ReadAsync());
            Assert.Equal((7, Committed), (log.Log.Vote.Current.Term, log.Log.Committed));
            await log.FollowAsync(Written.Length + 1, "7:new");
        }

        Assert.Equal(["state", "truncated", "wal"], Directory.GetFileSystemEntries(Root).Select(Path.GetFileName).Order());
        await using var again = new LoneLog(Data);
        Assert.Equal([.. Written, "7:new"], await again.ReadAsync());
    }

    [Fact]
    public async Task It_ends_at_its_mark_when_it_was_killed_while_entries_were_written_over()
    {
        await WriteAsync(Written);
        File.WriteAllBytes(Mark, BitConverter.GetBytes(65L));
        await using var log = new LoneLog(Data);
        Assert.Equal(Written[..65], await log.ReadAsync());
    }

    [Fact]
    public async Task A_vote_without_its_checksum_counts_only_when_the_release_kept_none()
    {
        const long KeptChecksums = 0x7A5C_3E96_C3A5_69D2, KeptNone = long.MaxValue;
        await WriteAsync(Written);
        File.WriteAllBytes(Mark, BitConverter.GetBytes(KeptChecksums));
        Assert.Throws<CorruptMemberException>(() => new LoneLog(Data));
        File.WriteAllBytes(Mark, BitConverter.GetBytes(KeptNone));
        await using var log = new LoneLog(Data);
        Assert.Equal(7, log.Log.Vote.Current.Term);
    }

    [Fact]
    public async Task One_that_is_damaged_is_left_as_it_is_and_can_be_tried_again()
    {
        await WriteAsync(Written);
        var contents = Path.Combine(Root, "data", "0");
        Bit.Flip(contents, 200);
        Assert.Throws<CorruptLogException>(() => new LoneLog(Data));
        Bit.Flip(contents, 200);
        await using var log = new LoneLog(Data);
        Assert.Equal(Written, await log.ReadAsync());
    }

    [Fact]
    public async Task What_an_earlier_release_has_written_after_a_downgrade_counts_and_not_what_was_there_before()
    {
        await using (var log = new LoneLog(Data)) await log.FollowAsync(1, "1:before");
        File.Delete(Mark); // as it does when it is rebuilt
        await WriteAsync(Written);
        await using var again = new LoneLog(Data);
        Assert.Equal(Written, await again.ReadAsync());
    }

    [Fact]
    public async Task A_downgrade_that_found_no_leader_to_be_rebuilt_from_can_be_taken_back()
    {
        await using var log = new LoneLog(Data);
        DamagedData.Write(log.Options, Mark, "is corrupt");
        Assert.Null(DamagedData.Of(log.Options));
        DamagedData.Write(log.Options, new LogDirectory(Root).Entries, "is corrupt");
        Assert.NotNull(DamagedData.Of(log.Options));
    }

    async Task WriteAsync(string[] entries)
    {
        await using var log = new WriteAheadLog(
            new WriteAheadLog.Options
            {
                Location = Root,
                ChunkSize = 4 << 20,
                HashAlgorithm = WriteAheadLog.IntegrityHashAlgorithm.XxHash3,
                MemoryManagement = WriteAheadLog.MemoryManagementStrategy.PrivateMemory,
            },
            IStateMachine.CreateNoOp(snapshotThreshold: 1000));
        await ((IPersistentState)log).UpdateTermAsync(7, resetLastVote: true);
        foreach (var entry in entries) await log.AppendAsync(LoneLog.Entry(entry));
        await log.CommitAsync(Committed);
    }
}
