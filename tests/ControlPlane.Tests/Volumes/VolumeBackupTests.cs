using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Volumes;
using Phase = Orchestrator.Model.Storage.Operations.VolumeOperationPhase;

namespace Orchestrator.ControlPlane.Tests.Volumes;

/// <summary>With Debian's restic and a directory.</summary>
public sealed partial class VolumeBackupTests
{
    static readonly string Password = Convert.ToBase64String("correct horse\n"u8);

    [Fact]
    public async Task A_restore_replaces_a_volume_only_when_asked_and_keeps_the_old_one()
    {
        await using var world = WorldWithLocation("['shop']");
        var old = world.PathOf("data");
        await File.WriteAllTextAsync(Path.Combine(old, "orders"), "confidential order");

        var backup = await RunAsync(world, VolumeBackup.KindName, "{'claimName':'data'}");
        Assert.Equal((Phase.Succeeded, null), (backup.Phase, backup.Message));
        Assert.Equal(2, Directory.GetFileSystemEntries(world.Agents["n1"].Claims).Length);
        await File.WriteAllTextAsync(Path.Combine(old, "orders"), "later");

        var unasked = await RunAsync(world, VolumeRestore.KindName, "{'claimName':'data'}");
        Assert.Equal((Phase.Failed, old), (unasked.Phase, world.PathOf("data")));

        var restore = await RunAsync(world, VolumeRestore.KindName, "{'claimName':'data','overwrite':true}");
        Assert.Equal((Phase.Succeeded, backup.Snapshot, "n1"), (restore.Phase, restore.Snapshot, restore.Node));
        Assert.Equal("confidential order", await File.ReadAllTextAsync(Path.Combine(world.PathOf("data"), "orders")));
        Assert.Equal("later", await File.ReadAllTextAsync(Path.Combine(old, "orders")));
        Assert.Contains(Path.GetFileName(old), restore.Message, StringComparison.Ordinal);
        Assert.Equal(2, world.Starts);
    }

    [Fact]
    public async Task Retention_removes_only_the_snapshots_of_its_schedule_and_claim()
    {
        await using var world = WorldWithLocation("['*']");
        world.Put(
            "{'apiVersion':'storage.orchestrator/v1','kind':'VolumeBackupSchedule','metadata':{'name':'nightly','namespace':'shop'},"
                + "'spec':{'schedule':'0 3 * * *','suspend':true,'claimName':'data','keep':{'last':1}}}"
        );
        var manual = await RunAsync(world, VolumeBackup.KindName, "{'claimName':'data'}");
        List<string?> scheduled = [];
        foreach (var (index, claim) in ((string[])["wal", "data", "data"]).Index())
        {
            var backup = world.Put(
                $"{{'apiVersion':'storage.orchestrator/v1','kind':'VolumeBackup','metadata':{{'name':'b{index}','namespace':'shop','ownerReferences':"
                    + "[{'apiVersion':'storage.orchestrator/v1','kind':'VolumeBackupSchedule','name':'nightly','uid':'u','controller':true}]},"
                    + $"'spec':{{'claimName':'{claim}'}}}}"
            );
            scheduled.Add((await world.SettleAsync(backup.Key))?.Snapshot);
        }

        var left = await world.ListAsync(
            "n2",
            BackupRepositories.Of(world.State, "shop", null),
            CancellationToken.None
        );

        Assert.Equal([manual.Snapshot, scheduled[0], scheduled[2]], left.Select(each => each.Id[..8]));

        Assert.Equal(
            "retention has removed its snapshot",
            world.Status(new(VolumeBackup.KindName, "shop", "b1"))?.Message
        );

        var wrong = BackupRepositories.Of(world.State, "shop", null);
        wrong.Password = "wrong";
        var failure = await Assert.ThrowsAsync<Grpc.Core.RpcException>(() =>
            world.ListAsync("n2", wrong, CancellationToken.None)
        );
        Assert.Contains("*** password", failure.Status.Detail, StringComparison.Ordinal); // restic says "wrong password"
    }

    [Fact]
    public async Task A_new_claim_whose_restore_failed_is_not_started_empty()
    {
        await using var world = WorldWithLocation("['shop']");
        world.Put(VolumeWorld.ClaimJson("copy"));
        var key = world.Start(VolumeRestore.KindName, "{'claimName':'copy','sourceClaimName':'data'}");

        Assert.Contains("claim data has no backup", (await world.SettleAsync(key))?.Message, StringComparison.Ordinal);

        Assert.Contains(
            "was not restored",
            ClaimGate.WhyBlocked(world.State, world.Claim("copy")),
            StringComparison.Ordinal
        );
        world.Write(new Delete(key));
        Assert.Null(ClaimGate.WhyBlocked(world.State, world.Claim("copy")));
    }

    [Fact]
    public async Task A_namespace_gets_only_its_own_repository_and_only_of_locations_that_name_it()
    {
        await using var world = WorldWithLocation("['shop']");
        world.Put("{'apiVersion':'v1','kind':'Namespace','metadata':{'name':'blog'}}");
        world.Put(
            "{'apiVersion':'storage.orchestrator/v1','kind':'BackupLocation','metadata':{'name':'s3'},'spec':{'namespaces':['*'],"
                + "'s3':{'endpoint':'http://s3.invalid','bucket':'b'},'secretRef':{'namespace':'shop','name':'restic'}}}"
        );

        Assert.Equal("shop", BackupRepositories.Of(world.State, "shop", null).Namespace);
        Assert.Contains("that allows namespace blog", Rejection("blog", "default"), StringComparison.Ordinal);
        Assert.Contains("there is no namespace", Rejection("blog/../shop", "s3"), StringComparison.Ordinal);
        Assert.Contains("there is no namespace", Rejection("", "s3"), StringComparison.Ordinal);
        Assert.Contains("needs the key AWS_ACCESS_KEY_ID", Rejection("blog", "s3"), StringComparison.Ordinal);

        string Rejection(string @namespace, string location) =>
            Assert
                .Throws<VolumeOperationException>(() => BackupRepositories.Of(world.State, @namespace, location))
                .Message;
    }

    [Fact]
    public async Task Neither_a_missing_volume_nor_a_missing_backup_directory_is_taken_for_an_empty_one()
    {
        await using var world = WorldWithLocation("['shop']");
        Directory.Delete(world.PathOf("wal"), recursive: true);
        Directory.Delete($"{world.Root}/backups");

        Assert.Contains(
            "is missing",
            (await RunAsync(world, VolumeBackup.KindName, "{'claimName':'wal'}")).Message,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "create or mount it",
            (await RunAsync(world, VolumeBackup.KindName, "{'claimName':'data'}")).Message,
            StringComparison.Ordinal
        );
        Assert.False(Directory.Exists($"{world.Root}/backups"));
    }

    static async Task<VolumeOperationStatus> RunAsync(VolumeWorld world, string kind, string spec) =>
        (await world.SettleAsync(world.Start(kind, spec)))!;

    static VolumeWorld WorldWithLocation(string namespaces)
    {
        VolumeWorld world = new() { Rows = null };
        Directory.CreateDirectory($"{world.Root}/backups");
        world.Put(
            $"{{'apiVersion':'v1','kind':'Secret','metadata':{{'name':'restic','namespace':'shop'}},'data':{{'RESTIC_PASSWORD':'{Password}'}}}}"
        );
        world.Put(
            "{'apiVersion':'storage.orchestrator/v1','kind':'BackupLocation','metadata':{'name':'default'},"
                + $"'spec':{{'directory':'{world.Root}/backups','namespaces':{namespaces},'secretRef':{{'namespace':'shop','name':'restic'}}}}}}"
        );
        world.Elect();
        return world;
    }
}
