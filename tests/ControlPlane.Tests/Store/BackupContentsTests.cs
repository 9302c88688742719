using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.ApiServer.Access;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Backups;
using Orchestrator.Contracts.Security;
using Orchestrator.ControlPlane.Tests.Volumes;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;
using Orchestrator.Registry;
using Orchestrator.ServerCore.Leading;
using Orchestrator.ServerCore.Security;
using Orchestrator.Volumes;
using Orchestrator.Volumes.Backups;
using static Orchestrator.Contracts.BackupItem.Types;

namespace Orchestrator.ControlPlane.Tests.Store;

/// <summary>Parts of backups over gRPC, with real restic.</summary>
public sealed class BackupContentsTests : PartialRestoreWorld
{
    static readonly ResticProgress Quiet = (_, _) => Task.CompletedTask;

    [Fact]
    public async Task Images_and_files_come_from_the_newest_own_backup_that_has_them()
    {
        var states = Servers[0].Get<StateBackups>();
        var target = BackupTarget.FromEnvironment(
            Directory.CreateDirectory(Servers.Temp["share"]).FullName,
            EncryptionKey.Generate()
        );
        BackupSettings settings = new(
            target.Root,
            Servers[0].Get<IClusterTrust>().Seal(target.ToByteArray()),
            await states.CreateAsync(target, default),
            "0 3 * * *",
            new Dictionary<string, int>()
        );
        var content = RandomNumberGenerator.GetBytes(200_000);
        await File.WriteAllBytesAsync(
            $"{Directory.CreateDirectory(Servers.Temp["data/docs"]).FullName}/-a [1] $x",
            content
        );
        var volumes = states.Open(target.ForVolumes("shop"));
        await volumes.PrepareAsync(default);
        var volume = await ClaimAsync("data") with
        {
            Repository = settings.Repository,
            Snapshot = await volumes.BackUpAsync(Servers.Temp.Path, ["data"], new() { Claim = "data" }, Quiet, default),
        };
        await Servers.WriteAsync(State.Put(BackupSettings.Name, settings), State.Put(volume.RecordName(), volume));
        var web = await Servers.Client().PushAsync("web", "1", new("old"));
        var tool = await Servers.Client().PushAsync("tool", "1", new("tool"));
        await CreateAsync(
            "apps/v1",
            "Deployment",
            "web",
            Workload("'initContainers':[{'name':'init','image':'tool:1'}],")
        );
        var wanted = await states.SaveAsync(settings, target, Quiet, default);
        await states.SaveAsync(settings with { Id = "another" }, target, Quiet, default);
        var backup = BackUp();

        await DeleteAsync("Deployment");
        await Servers.WriteAsync([.. State.Records(RegistryEntry.Prefix).Select(each => new Delete(each.Key))]);
        foreach (var digest in Servers[0].Get<BlobFiles>().List())
            Servers[0].Get<BlobFiles>().Remove(digest);
        var moved = await Servers.Client().PushAsync("web", "1", new("new"));
        await states.SaveAsync(settings, target, Quiet, default);

        BackupContents.BackupContentsClient admin = new(Servers.Channel());
        BackupSelection selection = new()
        {
            Namespace = "shop",
            Kind = "Deployment",
            Name = "web",
        };
        var compared = await admin.CompareAsync(selection);
        Assert.Equal(wanted.Id, selection.Snapshot = compared.Backup.Snapshot);
        Assert.Equal(["tool:1", "web"], Named(compared, Outcome.Missing));
        Assert.Equal(["web:1"], Named(compared, Outcome.Changed));

        var editor = await GrantAsync("editor", "shop", "'*'", "'deployments','persistentvolumeclaims'");
        await FailsAsync(StatusCode.PermissionDenied, RestoreAsync(backup, caller: editor));
        Assert.Equal(
            ["web"],
            Named(await RestoreAsync(backup, new() { SkipImages = true, DryRun = true }, editor), Outcome.Create)
        );
        await admin.RestoreAsync(new() { Selection = selection });
        Assert.True(await Servers.Client().HasAsync("web", web) && await Servers.Client().HasAsync("tool", tool));
        Assert.Equal([$"{tool.Digest}", $"{moved.Digest}"], Servers.Index.Tags().Select(tag => $"{tag.Digest}"));
        Assert.Equal($"web:1@{web.Digest}", In<Deployment>()[0].Spec.Template.Spec.Containers[0].Image);
        Assert.Contains("web", Named(await RestoreAsync(backup), Outcome.Unchanged));

        Assert.Equal(content, (await ReadAsync(admin, "docs/-a [1] $x")).SelectMany(each => each.Data));
        Assert.Equal("/docs", Assert.Single((await ReadAsync(admin, "/", content: false))[0].Entries).Path);
        await FailsAsync(StatusCode.NotFound, ReadAsync(admin, "docs/-a"));
        await FailsAsync(StatusCode.InvalidArgument, ReadAsync(admin, "../docs"));
        await FailsAsync(
            StatusCode.InvalidArgument,
            admin.RestoreAsync(new() { Selection = selection, TargetNamespace = "A/b" }).ResponseAsync
        );
        BackupContents.BackupContentsClient restricted = new(
            Servers.Channel(Servers.Authority.Give(UserRecord.FindOrNew(State, "editor").IdentityWith([])))
        );
        await FailsAsync(StatusCode.PermissionDenied, ReadAsync(restricted, "docs"));
        await FailsAsync(
            StatusCode.PermissionDenied,
            restricted.CompareAsync(new(selection) { Kind = "Secret" }).ResponseAsync
        );

        Directory.Move(target.Root, Servers.Temp["unmounted"]);
        Assert.Contains(
            target.Root,
            await FailsAsync(StatusCode.FailedPrecondition, admin.CompareAsync(selection).ResponseAsync)
        );
        Assert.DoesNotContain(
            target.Root,
            await FailsAsync(StatusCode.FailedPrecondition, restricted.CompareAsync(selection).ResponseAsync)
        );
    }

    static async Task<List<ReadVolumeResponse>> ReadAsync(
        BackupContents.BackupContentsClient client,
        string path,
        bool content = true
    )
    {
        using var call = client.ReadVolume(
            new()
            {
                Namespace = "shop",
                Claim = "data",
                Path = path,
                Content = content,
            }
        );
        return await call.ResponseStream.ReadAllAsync().ToListAsync();
    }

    static async Task<string> FailsAsync(StatusCode code, Task call)
    {
        var status = (await Assert.ThrowsAsync<RpcException>(() => call)).Status;
        Assert.True(code == status.StatusCode, $"{status}");
        return status.Detail;
    }
}
