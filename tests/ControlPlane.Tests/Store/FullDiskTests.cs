using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Store;
using Orchestrator.Testing;
using Record = Orchestrator.Model.Meta.Record;

namespace Orchestrator.ControlPlane.Tests.Store;

public sealed class FullDiskTests : IDisposable
{
    readonly TempDirectory _temp = new();
    int _ids;

    public void Dispose() => _temp.Dispose();

    [Fact]
    public async Task A_store_whose_disk_fills_up_refuses_writes_and_says_so_goes_on_reading_and_deleting_and_writes_again_when_there_is_room()
    {
        using var disk = new SmallDisk(_temp["disk"], megabytes: 128);
        var options = RaftMember.Alone(Path.Combine(disk.Path, "one")) with { LogSegmentBytes = 1 << 20, MinFreeBytes = 64 << 20, SnapshotEveryBytes = long.MaxValue, SnapshotEveryEntries = long.MaxValue };
        await using var store = await RaftMember.OpenStoreAsync(options);
        await Eventually.HoldsAsync(() => store.IsLeader, "it leads");

        var written = 0;
        var full = await Assert.ThrowsAsync<DiskFullException>(async () =>
        {
            for (; written < 2000; written++) Assert.IsType<Applied>(await store.WriteAsync(Creating($"r{written}")));
        });
        Assert.Contains("writes fail until space is freed", full.Message, StringComparison.Ordinal);
        Assert.False(store.Failed.IsCompleted, "the log itself never ran into the end of the disk");
        Assert.Equal(written, (await store.ReadAsync()).Count);
        Assert.IsType<Applied>(await store.WriteAsync(Command(new Delete(new ResourceKey(Record.KindName, "", "r0")))));
        Assert.Equal(written - 1, (await store.ReadAsync()).Count);

        disk.Resize(megabytes: 512);
        await Eventually.HoldsAsync(
            async () =>
            {
                try
                {
                    return await store.WriteAsync(Creating("after")) is Applied or AlreadyExists;
                }
                catch (DiskFullException)
                {
                    return false;
                }
            },
            "it takes writes again");
    }

    [Theory]
    [InlineData(10)]
    [InlineData(200_000)]
    [InlineData(1_500_000)]
    public async Task A_log_refuses_what_does_not_fit_opens_on_the_full_disk_and_goes_on_when_there_is_room(int bytes)
    {
        using var disk = new SmallDisk(_temp["disk"], megabytes: 16);
        var options = RaftMember.Alone(Path.Combine(disk.Path, "one")) with { LogSegmentBytes = 1 << 20 };
        int written;
        await using (var member = await RaftMember.OpenAsync(options))
        {
            await member.Log.WaitForLeadershipAsync(CancellationToken.None);
            await member.WriteAsync("before");
            disk.Fill();
            written = 1 + await WriteUntilRefusedAsync(member, bytes);
        }

        await using var again = await RaftMember.OpenAsync(options);
        await again.Log.WaitForLeadershipAsync(CancellationToken.None);
        Assert.Equal(written, again.Tally.Entries.Count);
        disk.Resize(megabytes: 64);
        await again.WriteAsync(new string('x', bytes));
    }

    [Theory]
    [InlineData(10)]
    [InlineData(200_000)]
    public async Task Members_whose_disks_are_all_filled_at_once_refuse_writes_are_read_and_elect_another_leader(int bytes)
    {
        using var disk = new SmallDisk(_temp["disk"], megabytes: 64);
        await using var trio = await RaftTrio.OpenAsync(_temp, options => options with { LogSegmentBytes = 1 << 18, DataDirectory = Path.Combine(disk.Path, $"{options.RaftEndpoint.Port}") });
        var leader = await trio.LeaderAsync();
        await leader.WriteAsync("before");
        await AllHaveAsync(trio, entries: 1);
        disk.Fill();
        var written = 1 + await WriteUntilRefusedAsync(leader, bytes);
        await AllHaveAsync(trio, written);

        await leader.DisposeAsync();
        var next = await trio.LeaderAsync(except: leader);
        await next.Log.WaitForAppliedAsync(await next.Log.ReadIndexAsync(CancellationToken.None), CancellationToken.None);
        Assert.Equal(written, next.Tally.Entries.Count);
        disk.Resize(megabytes: 64);
        await next.WriteAsync("after");
    }

    [Fact]
    public async Task A_follower_without_room_takes_nothing_more_lives_on_and_catches_up_when_there_is_some()
    {
        const int Entries = 300;
        using var disk = new SmallDisk(_temp["disk"], megabytes: 64);
        var opened = 0;
        await using var trio = await RaftTrio.OpenAsync(
            _temp, options => opened++ > 0 ? options : (options with { LogSegmentBytes = 1 << 16, DataDirectory = Path.Combine(disk.Path, "one") }).WithElectionTimeout(TimeSpan.FromHours(1)));
        var (follower, leader) = (trio.Members[0], await trio.LeaderAsync());
        await leader.WriteAsync("before");
        await AllHaveAsync(trio, entries: 1);
        disk.Fill();
        for (var i = 1; i < Entries; i++) await leader.WriteAsync($"entry-{i}");
        Assert.False(follower.Log.Failed.IsCompleted);
        Assert.InRange(follower.Tally.Entries.Count, 1, Entries - 1);

        disk.Resize(megabytes: 64);
        await AllHaveAsync(trio, Entries);
    }

    static Task AllHaveAsync(RaftTrio trio, int entries) =>
        Eventually.HoldsAsync(() => trio.Members.All(member => member.Tally.Entries.Count == entries), $"all have {entries} entries");

    /// <returns>How many were written.</returns>
    static async Task<int> WriteUntilRefusedAsync(RaftMember leader, int bytes)
    {
        var written = 0;
        var full = await Assert.ThrowsAsync<DiskFullException>(async () =>
        {
            for (; written < 10_000; written++) await leader.WriteAsync(new string('x', bytes));
        });
        Assert.Contains("errno 28", full.Message, StringComparison.Ordinal);
        Assert.False(leader.Log.Failed.IsCompleted);
        await leader.Log.ReadIndexAsync(CancellationToken.None);
        return written;
    }

    Command Creating(string name) => Command(new Create(new Record { Metadata = new ObjectMeta { Name = name, Uid = name }, Data = new string('x', 64 * 1024) }));

    Command Command(Operation operation) => new($"request-{++_ids}", DateTimeOffset.UnixEpoch, "test") { Operations = [operation] };
}
