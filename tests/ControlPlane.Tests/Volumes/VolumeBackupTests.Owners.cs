using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Volumes;
using Phase = Orchestrator.Model.Storage.Operations.VolumeOperationPhase;

namespace Orchestrator.ControlPlane.Tests.Volumes;

public sealed partial class VolumeBackupTests
{
    [Fact]
    public async Task A_later_namespace_restores_an_earlier_ones_snapshot_only_by_an_administrators_act()
    {
        await using var world = WorldWithLocation("['shop']");
        var snapshot = (await RunAsync(world, VolumeBackup.KindName, OfData)).Snapshot;
        ResourceKey shop = new(Namespace.KindName, "", "shop");
        world.Write(new Update(DataOwners.With(world.State.Find(shop)!, DataOwners.Owner, "another team")));
        var named = $"{{'claimName':'data','overwrite':true,'snapshot':'{snapshot}'}}";

        Assert.Contains("has no backup", (await RunAsync(world, VolumeRestore.KindName, OverData)).Message);
        Assert.Contains("has no snapshot", (await RunAsync(world, VolumeRestore.KindName, named)).Message);
        Assert.Contains("are of an earlier namespace", (await AsAdministratorAsync(OverData))?.Message);
        Assert.Equal(Phase.Succeeded, (await AsAdministratorAsync(named))?.Phase);

        world.Write(new Update(DataOwners.With(world.State.Find(shop)!, DataOwners.Inherit, "true")));
        Assert.Equal(Phase.Succeeded, (await RunAsync(world, VolumeRestore.KindName, OverData)).Phase);

        Task<VolumeOperationStatus?> AsAdministratorAsync(string spec) =>
            world.SettleAsync(
                world
                    .Put(
                        $"{{'apiVersion':'storage.orchestrator/v1','kind':'VolumeRestore','metadata':{{'name':'r{world.State.Revision}',"
                            + $"'namespace':'shop','annotations':{{'{DataOwners.AnyOwner}':'true'}}}},'spec':{spec}}}"
                    )
                    .Key
            );
    }

    [Fact]
    public async Task The_claims_of_a_pod_are_saved_at_one_instant()
    {
        await using var world = WorldWithLocation("['shop']");
        var backups = VolumeWorld
            .ClaimNames.Select(claim => new VolumeBackup
            {
                Metadata = new()
                {
                    Name = claim,
                    Namespace = "shop",
                    Uid = claim,
                },
                Spec = new() { ClaimName = claim },
            })
            .ToList();
        var finishes = 0;
        world.OnStep = step => finishes += step == "leader: after Succeeded" ? 1 : 0;
        world.Write([.. backups.Select(each => new Create(each))]);

        List<VolumeOperationStatus?> results = [await world.SettleAsync(backups[0].Key), world.Status(backups[1].Key)];

        Assert.All(results, each => Assert.Equal((Phase.Succeeded, null), (each?.Phase, each?.Warning)));
        Assert.Equal(1, finishes);
        var snapshots = await world.ListAsync("n1", BackupRepositories.Of(world.State, "shop", null), default);
        Assert.Equal(VolumeWorld.ClaimNames, snapshots.Select(each => each.Claim));
        Assert.Equal(results.Select(each => each?.Snapshot), snapshots.Select(each => each.Id[..8]));
        Assert.Single(snapshots.DistinctBy(each => each.UnixSeconds));
    }
}
