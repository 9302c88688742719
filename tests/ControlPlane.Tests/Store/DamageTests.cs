using System.Text.RegularExpressions;
using Orchestrator.Store;
using Orchestrator.Store.Raft;
using Orchestrator.Testing;

namespace Orchestrator.ControlPlane.Tests.Store;

/// <summary>What is on a disk changes by itself: it is found, named and made good, and never served.</summary>
public sealed class DamageTests
{
    [Fact]
    public async Task A_member_whose_snapshot_is_damaged_names_file_and_offset_and_is_rebuilt_from_the_others()
    {
        await using var cluster = await StoreProcesses.StartAsync(snapshotEvery: 20);
        var leader = await cluster.LeaderAsync();
        for (var i = 0; i < 60; i++) await WriteAsync(leader, $"n{i}");
        var index = Array.FindIndex(cluster.All, process => process != leader);
        var damaged = cluster.All[index];
        await Eventually.HoldsAsync(() => cluster.SnapshotsOf(index).Length > 0, "it has a snapshot");
        await damaged.KillAsync();
        for (var i = 60; i < 90; i++) await WriteAsync(leader, $"n{i}");
        var file = cluster.SnapshotsOf(index)[^1];
        Bit.Flip(file, new FileInfo(file).Length / 2);

        await damaged.StartAsync();
        await SaysAsync(damaged, Regex.Escape($"The snapshot {file} is damaged: its checksum does not match between offsets 0 and "));
        Assert.NotNull(await cluster.AgreedHashAsync());
        await WriteAsync(damaged, "after");

        // It is a whole member: the other two alone are not needed.
        await leader.KillAsync();
        await cluster.LeaderAsync();
        await WriteAsync(damaged, "without-the-leader");
    }

    [Fact]
    public async Task A_member_with_a_damaged_entry_in_its_log_names_it_and_is_rebuilt_from_the_others()
    {
        await using var cluster = await StoreProcesses.StartAsync();
        var leader = await cluster.LeaderAsync();
        for (var i = 0; i < 60; i++) await WriteAsync(leader, $"n{i}");
        var index = Array.FindIndex(cluster.All, process => process != leader);
        var damaged = cluster.All[index];
        Assert.NotNull(await cluster.AgreedHashAsync()); // two make a majority: the third may not have the entries yet
        await damaged.KillAsync();
        var file = Directory.GetFiles(Path.Combine(cluster.DirectoryOf(index), "log", "wal"), "segment-*").Min()!;
        Bit.Flip(file, 5000);

        await damaged.StartAsync();
        await SaysAsync(damaged, @"The log is damaged: entry \d+, in .*/log/wal/segment-0+1 at offset \d+, is corrupt");
        Assert.NotNull(await cluster.AgreedHashAsync());
        await WriteAsync(damaged, "after");
    }

    [Fact]
    public async Task A_server_alone_does_not_start_on_damaged_data()
    {
        await using var cluster = await StoreProcesses.StartAsync(snapshotEvery: 20, count: 1);
        await cluster.LeaderAsync();
        for (var i = 0; i < 60; i++) await WriteAsync(cluster.All[0], $"n{i}");
        await Eventually.HoldsAsync(() => cluster.SnapshotsOf(0).Length > 0, "it has a snapshot");
        await cluster.All[0].KillAsync();
        Bit.Flip(cluster.SnapshotsOf(0)[^1], 30);
        var refused = await Assert.ThrowsAsync<IOException>(() => cluster.All[0].StartAsync());
        Assert.Contains("must be restored from a backup", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_member_that_loses_its_power_while_it_is_rebuilt_still_knows_that_it_is_damaged()
    {
        using var temp = new TempDirectory();
        var options = new StoreOptions(temp["data"], Ports.Free(1)[0], []);
        var disk = await LossyDisk.MakeAsync(options.DataDirectory, "16M");
        try
        {
            DamagedData.Write(options, "a file", "a reason");
            await disk.KeepAsync();
            await disk.ComeBackAsync();
            Assert.NotNull(DamagedData.Of(options));
        }
        finally
        {
            await disk.RemoveAsync();
        }
    }

    /// <summary>What it says comes by another pipe than that it is ready.</summary>
    static Task SaysAsync(StoreProcess process, string pattern) =>
        Eventually.HoldsAsync(() => Regex.IsMatch(process.Errors, pattern), $"it says {pattern}", () => process.Errors);

    static async Task WriteAsync(StoreProcess process, string name) => Assert.StartsWith("ok", await process.AskAsync("write", name), StringComparison.Ordinal);
}
