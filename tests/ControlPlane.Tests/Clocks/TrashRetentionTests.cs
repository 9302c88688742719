using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.NodeAgent.Volumes;
using Orchestrator.Reconcile.Volumes.Inventory;

namespace Orchestrator.ControlPlane.Tests.Clocks;

public sealed class TrashRetentionTests : IDisposable
{
    static readonly TimeSpan Day = TimeSpan.FromDays(1);

    readonly VolumeDirectories _directories = new($"/dev/shm/trash-{Guid.NewGuid():N}");
    readonly SteppedClock _wall = new();
    readonly VolumeLedger _ledger;

    public TrashRetentionTests() =>
        _ledger = new(_directories, 7 * Day, _wall.Boot(), NullLogger.Instance) { MinTrashTime = Day };

    public void Dispose() => Directory.Delete(_directories.Root, recursive: true);

    [Theory]
    [InlineData(30)]
    [InlineData(-30)]
    public void The_trash_lasts_its_time_whichever_way_the_clock_jumps(int days)
    {
        Trash("pvc-a");
        _wall.Offset = days * Day;
        for (var hours = 0; hours < 7 * 24; hours++, _wall.True.Advance(Day / 24))
        {
            _ledger.RepairDates();
            Assert.False(Assert.Single(_ledger.Rescan().Volumes).Expired);
        }

        _wall.True.Advance(Day / 24);
        Assert.True(Assert.Single(_ledger.Rescan().Volumes).Expired);
    }

    [Fact]
    public void Only_trash_older_than_a_day_makes_room()
    {
        Trash("pvc-old");
        _wall.True.Advance(Day);
        Trash("pvc-new");
        _wall.Offset = 30 * Day;

        _ledger.MakeRoom(() => true);

        Assert.Equal("pvc-new", Assert.Single(_ledger.Rescan().Volumes).Name);
        Assert.Equal("pvc-old", Assert.Single(_ledger.Rescan().Evicted).Name);
    }

    [Fact]
    public void An_inventory_that_is_too_long_still_lists_what_has_expired()
    {
        Trash("pvc-oldest");
        _wall.True.Advance(7 * Day);
        for (var i = 0; i < 6000; i++)
            Trash($"pvc-{i}".PadRight(60, 'x'));

        _ledger.Rescan();

        var reported = NodeInventory.Parse(_ledger.Latest);
        Assert.InRange(reported.Volumes.Count, 1000, 5999);
        Assert.True(reported.Find("pvc-oldest")?.Expired);
    }

    [Fact]
    public void The_identities_of_moved_volumes_are_bounded()
    {
        var identities = Directory.CreateDirectory($"{_directories.Root}/{VolumeLedger.DirectoryName}");
        VolumeIdentity moved = new("cluster", "shop", "data", "uid", "lineage", 1) { Successor = "elsewhere" };
        Trash("pvc-0");
        for (var i = 0; i < VolumeLedger.MaxTombstones + 10; i++)
            File.WriteAllText($"{identities}/pvc-{i}.json", moved.ToJson());

        _ledger.Discard("pvc-last", moved, forGood: true);

        Assert.Equal(VolumeLedger.MaxTombstones + 1, identities.GetFiles().Length);
        Assert.NotNull(_ledger.IdentityOf("pvc-0"));
        Assert.NotNull(_ledger.IdentityOf("pvc-last"));
    }

    void Trash(string volume) =>
        _directories.Trash.Put(Directory.CreateDirectory(_directories.PathOf(volume)).FullName, _wall.GetUtcNow());
}
