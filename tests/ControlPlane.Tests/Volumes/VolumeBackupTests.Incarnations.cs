using Orchestrator.Contracts;
using Orchestrator.Contracts.Backups;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Volumes;

namespace Orchestrator.ControlPlane.Tests.Volumes;

public sealed partial class VolumeBackupTests
{
    [Fact]
    public async Task The_snapshots_of_a_drill_are_neither_restored_nor_counted_nor_removed_by_retention()
    {
        await using var world = WorldWithLocation("['shop']");
        var own = await RunAsync(world, VolumeBackup.KindName, OfData);
        ResticRepository repository = new(
            BackupRepositories.Of(world.State, "shop", null),
            $"{world.Root}/scratch",
            TimeProvider.System
        );
        var production = Assert.Single(await repository.ListAsync(default));
        BackupSnapshot drill = new(production) { Incarnation = "drill" };
        await InAsync(world.Root, "mkdir data; echo test >data/rows");
        var (first, second) = (await DrillAsync(), await DrillAsync());

        Assert.Empty(await repository.ExpiredAsync(production, [new("last", 1)], default));
        Assert.StartsWith(first, Assert.Single(await repository.ExpiredAsync(drill, [new("last", 1)], default)).Id);
        var restore = await RunAsync(world, VolumeRestore.KindName, OverData);
        Assert.Equal(own.Snapshot, restore.Snapshot);
        Assert.StartsWith($"the newer snapshot {second} was skipped", restore.Warning);

        Task<string> DrillAsync() =>
            repository.BackUpAsync(world.Root, ["data"], drill, (_, _) => Task.CompletedTask, default);
    }

    /// <param name="claim">"data" has a volume, and "new" does not exist.</param>
    /// <param name="writers">Oldest first. "-" is an earlier release, and the state has a VolumeBackup of "ancestor".</param>
    [Theory]
    [InlineData("data", "- -", 1, false)]
    [InlineData("data", "other own", 1, false)]
    [InlineData("data", "own - other", 1, true)]
    [InlineData("data", "- other", null, false)]
    [InlineData("data", "ancestor ancestor other", 1, true)]
    [InlineData("new", "- other other", 2, true)]
    [InlineData("new", "other drill", null, false)]
    public async Task Another_incarnations_snapshot_is_never_chosen_in_silence(
        string claim,
        string writers,
        int? chosen,
        bool warns
    )
    {
        await using VolumeWorld world = new();
        var own = SnapshotChoice.IncarnationOf(world.State);
        var snapshots = writers
            .Split(' ')
            .Select(
                (writer, index) =>
                    new BackupSnapshot
                    {
                        Id = $"{index:D8}",
                        Claim = claim,
                        Incarnation = writer.Trim('-').Replace("own", own),
                    }
            )
            .ToList();
        if (snapshots[0].Incarnation == "ancestor")
            world.Put(
                "{'apiVersion':'storage.orchestrator/v1','kind':'VolumeBackup','metadata':{'name':'old','namespace':'shop'},"
                    + "'spec':{'claimName':'data'},'status':{'phase':'Succeeded','snapshot':'00000000'}}"
            );
        SnapshotChoice choice = new(world.State, new(PersistentVolumeClaim.KindName, "shop", claim), snapshots);

        Assert.Equal(snapshots[^1], choice.Pick(snapshots[^1].Id));
        if (chosen is { } expected)
            Assert.Equal(
                (snapshots[expected], warns),
                (choice.Pick(null), choice.WarningFor(snapshots[expected]) is not null)
            );
        else
            Assert.Contains("--snapshot", Assert.Throws<VolumeOperationException>(() => choice.Pick(null)).Message);
    }
}
