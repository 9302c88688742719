using System.Text;
using DotNext.IO.Log;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;
using Orchestrator.ControlPlane.Store;
using Orchestrator.ControlPlane.Store.Raft;

namespace Orchestrator.ControlPlane.Tests.Store;

/// <summary>
/// What a follower's log must hold to whatever becomes of the requests: each of these loses acknowledged entries, or lets the members' logs part, with
/// the library's own log.
/// </summary>
public sealed class DurableWalTests : IDisposable
{
    const int ChunkBytes = 1 << 20;

    readonly TempDirectory _temp = new();

    public void Dispose() => _temp.Dispose();

    [Fact]
    public async Task A_request_that_comes_again_late_takes_nothing_off_the_log()
    {
        await using var log = Open(_temp["log"]);
        await AppendAsync(log, 1, Entries(term: 1, "a", "b", "c", "d", "e"));
        await AppendAsync(log, 1, Entries(term: 1, "a", "b"));
        Assert.Equal(["1:a", "1:b", "1:c", "1:d", "1:e"], await ReadAsync(log));
    }

    [Fact]
    public async Task Entries_of_another_term_take_the_place_of_what_was_never_committed()
    {
        await using var log = Open(_temp["log"]);
        await AppendAsync(log, 1, Entries(term: 1, "a", "b", "c", "d"));
        await AppendAsync(log, 2, [.. Entries(term: 1, "b"), .. Entries(term: 2, "x")]);
        Assert.Equal(["1:a", "1:b", "2:x"], await ReadAsync(log));
        await AppendAsync(log, 4, Entries(term: 2, "y"));
        Assert.Equal(["1:a", "1:b", "2:x", "2:y"], await ReadAsync(log));
    }

    [Fact]
    public async Task A_request_that_breaks_off_midway_leaves_the_log_as_it_was()
    {
        await using var log = Open(_temp["log"]);
        await AppendAsync(log, 1, Entries(term: 1, "a", "b", "c", "d", "e"));
        await Assert.ThrowsAsync<IOException>(() => AppendAsync(log, 2, Entries(term: 2, "x", "y", "z"), breaksAfter: 2));
        Assert.Equal(["1:a", "1:b", "1:c", "1:d", "1:e"], await ReadAsync(log));
    }

    [Fact]
    public async Task What_is_acknowledged_after_a_request_that_broke_off_is_there_when_the_process_dies()
    {
        await using var log = Open(_temp["log"]);
        await AppendAsync(log, 1, Entries(term: 1, "a", "b", "c", "d", "e"));
        await Assert.ThrowsAsync<IOException>(() => AppendAsync(log, 2, Entries(term: 2, "x", "y"), breaksAfter: 1));
        await AppendAsync(log, 2, Entries(term: 2, "x", "y"));
        await using var found = Open(Killed());
        Assert.Equal(["1:a", "2:x", "2:y"], await ReadAsync(found));
    }

    [Fact]
    public async Task Killed_while_entries_are_written_over_the_log_ends_before_them()
    {
        var directory = _temp["log"];
        await using (var log = Open(directory)) await AppendAsync(log, 1, Entries(term: 1, "a", "b", "c", "d", "e"));
        new TruncationMark(new LogFiles(directory, ChunkBytes)).Set(2); // the last that was done before the kill
        await using (var found = Open(directory))
        {
            Assert.Equal(["1:a", "1:b"], await ReadAsync(found));
            await AppendAsync(found, 3, Entries(term: 2, "x"));
        }

        await using (var again = Open(directory)) Assert.Equal(["1:a", "1:b", "2:x"], await ReadAsync(again));
    }

    [Fact]
    public async Task What_is_acknowledged_is_there_after_the_power_was_cut_however_old_the_checkpoint_is()
    {
        await using var log = Open(_temp["log"]);
        await AppendAsync(log, 1, Entries(term: 1, "a"));
        var checkpoint = File.ReadAllBytes(Path.Combine(_temp["log"], "checkpoint"));
        await AppendAsync(log, 2, Entries(term: 1, "b", "c", "d"));
        await AppendAsync(log, 3, Entries(term: 2, "x"));
        var killed = Killed();
        File.WriteAllBytes(Path.Combine(killed, "checkpoint"), checkpoint);
        await using (var found = Open(killed)) Assert.Equal(["1:a", "1:b", "2:x"], await ReadAsync(found));
        File.Delete(Path.Combine(killed, "checkpoint"));
        await using (var found = Open(killed)) Assert.Equal(["1:a", "1:b", "2:x"], await ReadAsync(found));
    }

    [Fact]
    public async Task What_a_release_left_behind_the_end_that_flushed_every_checkpoint_is_not_taken_for_the_log()
    {
        var directory = _temp["log"];
        await using (var log = Open(directory)) await AppendAsync(log, 1, Entries(term: 1, "a", "b", "c", "d"));
        File.Delete(Path.Combine(directory, "truncated"));
        using (var checkpoint = File.OpenHandle(Path.Combine(directory, "checkpoint"), access: FileAccess.Write)) RandomAccess.Write(checkpoint, BitConverter.GetBytes(2L), 12);
        await using (var found = Open(directory)) Assert.Equal(["1:a", "1:b"], await ReadAsync(found));
        await using (var again = Open(directory)) Assert.Equal(["1:a", "1:b"], await ReadAsync(again));
    }

    [Fact]
    public async Task A_mark_is_gone_before_what_was_written_over_is_acknowledged()
    {
        await using var log = Open(_temp["log"]);
        await AppendAsync(log, 1, Entries(term: 1, "a", "b", "c"));
        await AppendAsync(log, 2, Entries(term: 2, "x", "y", "z"));
        await using var found = Open(Killed());
        Assert.Equal(["1:a", "2:x", "2:y", "2:z"], await ReadAsync(found));
    }

    [Fact]
    public async Task An_acknowledgement_of_nothing_new_flushes_what_an_earlier_request_left_behind()
    {
        await using var log = Open(_temp["log"]);
        using var gone = new CancellationTokenSource();
        await gone.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => AppendAsync(log, 1, Entries(term: 1, "a", "b"), token: gone.Token));
        Assert.Equal(0, log.FollowerFlushes);
        await AppendAsync(log, 3, []);
        Assert.Equal(1, log.FollowerFlushes);
    }

    [Fact]
    public async Task What_a_leader_adds_stays_though_it_was_called_off_as_a_follower_while_entries_were_written_over()
    {
        await using var log = Open(_temp["log"]);
        await AppendAsync(log, 1, Entries(term: 1, "a", "b", "c"));
        using var gone = new CancellationTokenSource();
        var request = new Request(Entries(term: 2, "x"), breaksAfter: null) { AtEnd = gone.Cancel };
        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await ((IAuditTrail<IRaftLogEntry>)log).AppendAsync(request, 2, skipCommitted: true, gone.Token));
        await ((IPersistentState)log).UpdateTermAsync(3, resetLastVote: true, CancellationToken.None);
        await ((IAuditTrail<IRaftLogEntry>)log).AppendAsync(Entries(term: 3, "y").Single(), CancellationToken.None);
        await ((IAuditTrail)log).CommitAsync(3, CancellationToken.None);
        await using var found = Open(Killed());
        Assert.Equal(["1:a", "2:x", "3:y"], await ReadAsync(found));
    }

    [Fact]
    public async Task Who_was_called_off_appends_nothing_under_the_term_that_is_over()
    {
        await using var log = Open(_temp["log"]);
        IPersistentState state = log;
        await state.UpdateTermAsync(2, resetLastVote: true, CancellationToken.None);
        await Assert.ThrowsAsync<StaleTermException>(async () =>
            await ((IAuditTrail<IRaftLogEntry>)log).AppendAsync(Entries(term: 1, "late").Single(), CancellationToken.None));
        Assert.Equal(0, log.LastEntryIndex);
    }

    [Fact]
    public async Task What_a_leader_adds_stays_though_its_disk_failed_when_it_began_to_write_entries_over()
    {
        await using var log = Open(_temp["log"]);
        await AppendAsync(log, 1, Entries(term: 1, "a", "b"));
        await FailsAtAsync(Failpoint.TruncationMarked, () => AppendAsync(log, 2, Entries(term: 2, "x")));
        await ((IPersistentState)log).UpdateTermAsync(3, resetLastVote: true, CancellationToken.None);
        await ((IAuditTrail<IRaftLogEntry>)log).AppendAsync(Entries(term: 3, "y").Single(), CancellationToken.None);
        await ((IAuditTrail)log).CommitAsync(3, CancellationToken.None);
        await using var found = Open(Killed());
        Assert.Equal(["1:a", "1:b", "3:y"], await ReadAsync(found));
    }

    [Fact]
    public async Task What_was_cut_off_does_not_come_back_though_the_disk_failed_before_it_was_erased()
    {
        await using var log = Open(_temp["log"]);
        await AppendAsync(log, 1, Entries(term: 1, "a", "b", "c", "d"));
        await FailsAtAsync(Failpoint.Truncated, () => AppendAsync(log, 2, Entries(term: 2, "x")));
        await AppendAsync(log, 2, Entries(term: 2, "x"));
        await using var found = Open(Killed());
        Assert.Equal(["1:a", "2:x"], await ReadAsync(found));
    }

    [Fact]
    public async Task A_term_that_the_disk_did_not_take_is_not_the_term()
    {
        await using var log = Open(_temp["log"]);
        IPersistentState state = log;
        await FailsAtAsync(Failpoint.Voting, async () => await state.UpdateTermAsync(2, resetLastVote: true, CancellationToken.None));
        Assert.Equal(0, state.Term);
    }

    [Fact]
    public async Task A_snapshot_that_overtakes_a_flush_does_not_fail_the_log()
    {
        var machine = new Applied();
        await using var log = Open(_temp["log"], machine);
        await AppendAsync(log, 1, Entries(term: 1, [.. Enumerable.Repeat("a", 63)])); // to the end of a page: the next one will never be there
        var overtaken = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        machine.AfterNextLook = () =>
        {
            InstallAsync(log, 1_000).Wait();
            overtaken.SetResult();
        };
        await log.FlushAsync();
        await overtaken.Task;
        await GoesOnAsync(log, 1_001);
    }

    [Fact]
    public async Task A_snapshot_that_overtakes_the_note_of_what_is_applied_does_not_fail_the_log()
    {
        await using var log = Open(_temp["log"]);
        await GoesOnAsync(log, 1);
        await InstallAsync(log, 1_000);
        typeof(WriteAheadLog).GetProperty(nameof(log.LastAppliedIndex))!.SetValue(log, 1L); // what the overtaken loop does last
        await GoesOnAsync(log, 1_001);
    }

    static async Task InstallAsync(DurableWal log, long index) => await ((IAuditTrail<IRaftLogEntry>)log).AppendAsync(new RaftSnapshot("", index, term: 1, bytes: 0), index);

    static async Task GoesOnAsync(DurableWal log, long index)
    {
        await AppendAsync(log, index, Entries(term: 1, "next"));
        await ((IAuditTrail)log).CommitAsync(index, CancellationToken.None);
        await log.WaitForApplyAsync(index);
    }

    static async Task FailsAtAsync(Failpoint place, Func<Task> work)
    {
        ArmedFailpoint.Arm($"{place}:error");
        try
        {
            await Assert.ThrowsAsync<IOException>(work);
        }
        finally
        {
            Failpoints.Set(null);
        }
    }

    static DurableWal Open(string directory, Applied? machine = null) => new(
        new WriteAheadLog.Options
        {
            Location = directory,
            ChunkSize = ChunkBytes,
            HashAlgorithm = WriteAheadLog.IntegrityHashAlgorithm.XxHash3,
            MemoryManagement = WriteAheadLog.MemoryManagementStrategy.PrivateMemory,
        },
        machine ?? new Applied());

    static ReceivedEntry[] Entries(long term, params string[] texts) =>
        [.. texts.Select(text => new ReceivedEntry { Term = term, CommandId = null, IsConfiguration = false, Content = Encoding.UTF8.GetBytes(text) })];

    static async Task AppendAsync(DurableWal log, long index, ReceivedEntry[] entries, int? breaksAfter = null, CancellationToken token = default) =>
        await ((IAuditTrail<IRaftLogEntry>)log).AppendAsync(new Request(entries, breaksAfter), index, skipCommitted: true, token);

    static async Task<List<string>> ReadAsync(DurableWal log)
    {
        using var entries = await log.ReadAsync(1, log.LastEntryIndex);
        return [.. entries.Select(entry => entry.TryGetPayload(out var payload) ? $"{entry.Term}:{Encoding.UTF8.GetString(payload)}" : $"{entry.Term}:")];
    }

    /// <summary>The log's directory as a process would find it that was killed now.</summary>
    string Killed()
    {
        var copy = _temp["killed"];
        foreach (var file in Directory.EnumerateFiles(_temp["log"], "*", SearchOption.AllDirectories))
        {
            var target = Path.Combine(copy, Path.GetRelativePath(_temp["log"], file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!); // below the copy
            File.Copy(file, target);
        }

        return copy;
    }

    /// <summary>Entries as they come from a leader, whose connection may break.</summary>
    sealed class Request(ReceivedEntry[] entries, int? breaksAfter) : ILogEntryProducer<ReceivedEntry>
    {
        int _next;

        public Action? AtEnd { get; init; }

        public long RemainingCount => entries.Length - _next;

        public ReceivedEntry Current => entries[_next - 1];

        public ValueTask<bool> MoveNextAsync()
        {
            if (_next == breaksAfter) throw new IOException("The leader is gone.");
            if (_next == entries.Length)
            {
                AtEnd?.Invoke();
                return ValueTask.FromResult(false);
            }

            _next++;
            return ValueTask.FromResult(true);
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }

    sealed class Applied : IStateMachine
    {
        /// <summary>Done once, while somebody who has looked at the snapshot stands still.</summary>
        public Action? AfterNextLook;

        ISnapshot? _snapshot;

        public ISnapshot? Snapshot
        {
            get
            {
                var seen = _snapshot;
                Interlocked.Exchange(ref AfterNextLook, null)?.Invoke();
                return seen;
            }
        }

        public ValueTask<long> ApplyAsync(LogEntry entry, CancellationToken token)
        {
            if (entry.IsSnapshot) _snapshot = new RaftSnapshot("", entry.Index, entry.Term, bytes: 0);
            return ValueTask.FromResult(entry.Index);
        }

        public ValueTask ReclaimGarbageAsync(long watermark, CancellationToken token) => ValueTask.CompletedTask;
    }
}
