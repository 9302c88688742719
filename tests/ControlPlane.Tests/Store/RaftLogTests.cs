using Orchestrator.Contracts;
using Orchestrator.Store;
using Orchestrator.Store.Raft;
using Orchestrator.Store.Raft.Wal;
using Orchestrator.StoreHost;

namespace Orchestrator.ControlPlane.Tests.Store;

/// <summary>What a member's log must hold to, whatever becomes of the requests, the process and the disk.</summary>
public sealed class RaftLogTests : IDisposable
{
    /// <summary>So small that two entries fill one.</summary>
    const int SmallSegments = 64;

    static readonly string[] Five = ["1:a", "1:b", "1:c", "1:d", "1:e"];

    readonly TempDirectory _temp = new();

    public void Dispose()
    {
        Failpoints.Set(null);
        _temp.Dispose();
    }

    [Fact]
    public async Task A_request_that_comes_again_late_takes_nothing_off_the_log()
    {
        await using var log = await OpenAsync(Five);
        await log.FollowAsync(1, "1:a", "1:b");
        Assert.Equal(Five, await log.ReadAsync());
    }

    [Fact]
    public async Task Another_members_commit_covers_only_entries_of_its_term_and_those_before_them()
    {
        await using var log = await OpenAsync(Five);
        log.Log.LearnCommitted(new(Index: 4, Term: 2));
        Assert.Equal(0, log.Log.Committed); // these may be replaced

        await log.FollowAsync(3, "2:x");
        Assert.Equal(new LogPosition(3, 2), log.Log.LastCommitted);
        await log.FollowAsync(4, "2:y", "2:z");
        Assert.Equal(new LogPosition(4, 2), log.Log.LastCommitted);
    }

    [Fact]
    public async Task Entries_of_another_term_take_the_place_of_what_was_never_committed()
    {
        await using var log = await OpenAsync(Five);
        await log.FollowAsync(2, "1:b", "2:x");
        await log.FollowAsync(4, "2:y");
        Assert.Equal(["1:a", "1:b", "2:x", "2:y"], await log.ReadAsync());
        Assert.Equal(["1:a", "1:b", "2:x", "2:y"], await FoundAsync(log.Killed()));
    }

    [Theory]
    [InlineData(SmallSegments)]
    [InlineData(1 << 20)]
    public async Task What_was_cut_off_does_not_come_back_behind_an_entry_of_the_same_length(int segmentBytes)
    {
        await using var log = await OpenAsync(Five, segmentBytes);
        await log.FollowAsync(2, "2:x");
        Assert.Equal(["1:a", "2:x"], await FoundAsync(log.Killed()));
    }

    [Fact]
    public async Task An_acknowledgement_of_nothing_new_flushes_what_a_request_left_that_broke_off()
    {
        await using var log = await OpenAsync(Five);
        await Assert.ThrowsAsync<IOException>(() => log.FollowAsync(2, "2:x", "2:y", null));
        Assert.Equal((3, 1), (log.Log.Last, log.Log.Flushed));
        await log.FollowAsync(4);
        Assert.Equal(3, log.Log.Flushed);
    }

    [Fact]
    public async Task What_is_committed_is_flushed_and_is_applied_again_at_the_next_start()
    {
        await using var log = await OpenAsync(["1:a"]);
        await Assert.ThrowsAsync<IOException>(() => log.FollowAsync(2, "1:b", "1:c", null));
        await log.CommitAsync(2);
        Assert.InRange(log.Log.Flushed, 2, 3);
        await using var found = new LoneLog(log.Killed());
        await found.Log.WaitForAppliedAsync(found.Log.Committed, CancellationToken.None);
        Assert.Equal(["a", "b"], found.Tally.Entries);
    }

    [Theory]
    [InlineData(nameof(Failpoint.Truncating), 5)]
    [InlineData(nameof(Failpoint.TruncationMarked), 5)]
    [InlineData(nameof(Failpoint.Erased), 1)]
    [InlineData(nameof(Failpoint.Truncated), 1)]
    public async Task A_disk_that_fails_while_entries_are_taken_away_fails_the_log_and_leaves_a_beginning_of_it(string place, int left)
    {
        await using var log = await OpenAsync(Five, SmallSegments);
        ArmedFailpoint.Arm($"{place}:error");
        await Assert.ThrowsAsync<LogFailedException>(() => log.FollowAsync(2, "2:x"));
        await Assert.ThrowsAsync<LogFailedException>(() => log.FollowAsync(2, "2:x"));
        Assert.Equal(Five[..left], await FoundAsync(log.Killed()));
    }

    [Fact]
    public async Task What_is_acknowledged_is_there_however_old_the_checkpoint_is()
    {
        await using var log = await OpenAsync(["1:a"]);
        var old = File.ReadAllBytes(Checkpoint(log.Options.DataDirectory));
        await log.FollowAsync(2, "1:b", "1:c", "1:d");
        await log.FollowAsync(3, "2:x");
        var killed = log.Killed();
        File.WriteAllBytes(Checkpoint(killed), old);
        Assert.Equal(["1:a", "1:b", "2:x"], await FoundAsync(killed));
        File.Delete(Checkpoint(killed));
        Assert.Equal(["1:a", "1:b", "2:x"], await FoundAsync(killed));
    }

    [Fact]
    public async Task What_reached_the_disk_behind_a_torn_entry_is_never_taken_for_the_log()
    {
        await using var log = await OpenAsync(["1:a"]);
        await Assert.ThrowsAsync<IOException>(() => log.FollowAsync(2, "1:torn", "1:c", null));
        var killed = log.Killed();
        var segment = Segments(killed).Single();
        Bit.Flip(segment, File.ReadAllBytes(segment).AsSpan().IndexOf("torn"u8));
        await using (var found = new LoneLog(killed)) await found.FollowAsync(2, "2:next");
        Assert.Equal(["1:a", "2:next"], await FoundAsync(killed));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_segment_that_is_gone_is_damage(int number)
    {
        await using var log = await OpenAsync(Five, SmallSegments);
        var killed = log.Killed();
        File.Delete(Segments(killed)[number]);
        Assert.Contains($"entry {(2 * number) + 1}", (await Assert.ThrowsAsync<CorruptLogException>(() => FoundAsync(killed))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_entry_that_is_damaged_while_the_member_runs_is_neither_sent_nor_applied()
    {
        await using var log = await OpenAsync(["1:a", "1:rots"]);
        var segment = Segments(log.Options.DataDirectory).Single();
        var bytes = new byte[4096];
        using (var file = File.OpenHandle(segment, access: FileAccess.ReadWrite, share: FileShare.ReadWrite))
            RandomAccess.Write(file, "ruts"u8, bytes.AsSpan(0, RandomAccess.Read(file, bytes, 0)).IndexOf("rots"u8));
        await Assert.ThrowsAsync<LogFailedException>(log.ReadAsync);
        await Assert.ThrowsAsync<LogFailedException>(() => log.CommitAsync(2));
        Assert.IsType<CorruptLogException>(await log.Log.Failed);
    }

    [Fact]
    public async Task A_segment_of_a_newer_release_is_refused_and_is_no_damage()
    {
        await using var log = await OpenAsync(Five);
        var killed = log.Killed();
        DurableFile.WriteAt(Segments(killed).Single(), Checksum.Behind("ORCHWAL2"u8), at: 0);
        Assert.Contains("upgrade this server", (await Assert.ThrowsAsync<NotSupportedException>(() => FoundAsync(killed))).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(2, 1, "1:c 1:d 1:e")]
    [InlineData(3, 1, "1:d 1:e")]
    [InlineData(2, 2, "")]
    [InlineData(3, 2, "")]
    [InlineData(1000, 2, "")]
    public async Task Behind_a_leaders_snapshot_entries_stay_only_when_the_log_has_its_entry(long index, long term, string left)
    {
        await using var log = await OpenAsync(Five, SmallSegments);
        string? killed = null;
        Failpoints.Set(at => killed = at == Failpoint.SnapshotPublished && killed is null ? log.Killed() : killed);
        await log.InstallAsync(index, term);
        Failpoints.Set(null);
        Assert.Equal(left, string.Join(' ', await log.ReadAsync()));
        Assert.Equal(left, string.Join(' ', await FoundAsync(killed!))); // before the log had heard of it

        await log.FollowAsync(index + 1, "3:next");
        await log.CommitAsync(index + 1);
        Assert.Equal(["next"], log.Tally.Entries);
        Assert.Equal(["3:next"], await FoundAsync(log.Killed()));
    }

    [Fact]
    public async Task A_leaders_snapshot_needs_no_room_for_the_log_behind_it()
    {
        using var disk = new SmallDisk(_temp["disk"], megabytes: 16);
        await using var log = new LoneLog(Path.Combine(disk.Path, "member"));
        await log.FollowAsync(1, Five);
        Failpoints.Set(at =>
        {
            if (at is Failpoint.Erased or Failpoint.SegmentNamed) disk.Fill();
        });
        await log.InstallAsync(1000, term: 2);
        await log.FollowAsync(1001, "2:next");
        Assert.Equal(["2:next"], await log.ReadAsync());
    }

    [Fact]
    public async Task An_only_member_sends_a_joining_one_nothing_that_it_could_lose()
    {
        await using var log = await OpenAsync([]);
        await Assert.ThrowsAsync<IOException>(() => log.FollowAsync(1, "1:a", null)); // written, and not flushed
        log.Log.IsAlone = () => true;
        Assert.Equal(["1:a"], await log.ReadAsync());
        Assert.Equal(1, log.Log.Flushed);
    }

    [Fact]
    public async Task Who_was_called_off_appends_nothing_under_the_term_that_is_over()
    {
        await using var log = await OpenAsync([]);
        await log.LeadAsync("2:a");
        await Assert.ThrowsAsync<StaleTermException>(async () => await log.Log.LeadAsync(LoneLog.Entry("1:late"), CancellationToken.None));
        Assert.Equal(["2:a"], await log.ReadAsync());
    }

    [Fact]
    public async Task A_term_that_the_disk_did_not_take_is_not_the_term_and_fails_the_log()
    {
        await using var log = await OpenAsync([]);
        ArmedFailpoint.Arm($"{Failpoint.Voting}:error");
        await Assert.ThrowsAsync<IOException>(() => log.LeadAsync("2:a"));
        Assert.Equal(0, log.Log.Vote.Current.Term);
        Assert.True(log.Log.Failed.IsCompleted);
    }

    static string Checkpoint(string data) => Path.Combine(new LogDirectory(Path.Combine(data, "log")).Entries, "checkpoint");

    static string[] Segments(string data) => [.. Directory.GetFiles(data, "segment-*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)];

    static async Task<List<string>> FoundAsync(string directory)
    {
        await using var found = new LoneLog(directory);
        return await found.ReadAsync();
    }

    async Task<LoneLog> OpenAsync(string[] entries, int segmentBytes = 1 << 20)
    {
        var log = new LoneLog(_temp["member"], segmentBytes);
        await log.FollowAsync(1, entries);
        return log;
    }
}
