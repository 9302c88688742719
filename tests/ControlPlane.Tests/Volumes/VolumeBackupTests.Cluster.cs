using System.Security.Cryptography;
using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Contracts.Backups;
using Orchestrator.Contracts.Security;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.ServerCore.Leading;
using Orchestrator.Testing.Clusters;
using Orchestrator.Volumes;
using Orchestrator.Volumes.Backups;

namespace Orchestrator.ControlPlane.Tests.Volumes;

public sealed partial class VolumeBackupTests
{
    [Fact]
    public async Task The_volumes_of_a_cluster_backup_are_confirmed_carried_over_pruned_and_verified()
    {
        await using VolumeWorld world = new() { Rows = null };
        var target = BackupTarget.FromEnvironment($"{world.Root}/share", EncryptionKey.Generate());
        var volumes = Directory.CreateDirectory(target.ForVolumes("").Root).FullName;
        BackupSettings settings = new(
            target.Root,
            target.ToByteArray(),
            "repository",
            "0 3 * * *",
            new Dictionary<string, int>()
        );
        world.Write([
            world.State.Put(BackupSettings.Name, settings),
            .. world.Volumes.Select(each => new UpdateStatus(
                each with
                {
                    Status = new() { Usage = VolumeUsage.Used },
                }
            )),
        ]);
        VolumeCluster cluster = new(
            () => world.State,
            (operations, _) => Task.FromResult(world.Write(operations)),
            (_, _, _, token) => Task.Delay(50, token),
            world,
            TimeProvider.System
        )
        {
            Unseal = bytes => bytes,
        };
        using CancellationTokenSource stop = new(TimeSpan.FromMinutes(15));
        var controller = new VolumeController(cluster, NullLogger.Instance).RunAsync(stop.Token);
        try
        {
            await File.WriteAllBytesAsync($"{world.PathOf("data")}/table", RandomNumberGenerator.GetBytes(1 << 20));
            await Shell.RunAsync("setfattr", "-n", "trusted.tar=rejects", "-v", "1", $"{world.PathOf("wal")}/rows");
            Assert.Empty(await Run("a-1", volumes).BackUpAsync(stop.Token));
            Assert.Contains(
                "only whole-cluster backups",
                (
                    await RunAsync(world, VolumeBackup.KindName, "{'claimName':'data','location':'cluster-backup'}")
                ).Message
            );
            Assert.DoesNotContain(
                BackupRepositories.Of(world.State, "shop", BackupSettings.Location, cluster.Unseal).Password,
                (string[])[target.Password, target.ForVolumes("blog").Password]
            );

            Directory.Delete(world.PathOf("wal"), recursive: true);
            var unshared = await Run("b-1", Directory.CreateDirectory($"{world.Root}/local").FullName)
                .BackUpAsync(stop.Token);
            Assert.Contains("must be shared by all machines", unshared[0]);

            var last = Run("b-2", volumes);
            Assert.StartsWith("claim shop/wal was not backed up", Assert.Single(await last.BackUpAsync(stop.Token)));
            var saved = SavedVolume.All(world.State, settings);
            Assert.Equal(["data b-2", "wal a-1"], saved.Select(each => $"{each.Claim} {each.Run}"));
            await last.PruneAsync("b", new HashSet<string> { "b-2" }, stop.Token);
            Assert.Equal(
                ["a-1", "a-1", "b-2"],
                (await world.ListAsync("n1", target.ForVolumes("shop"), stop.Token)).Select(each => each.Schedule)
            );

            await last.VerifyAsync(saved, stop.Token);
            var packs = new DirectoryInfo($"{volumes}/shop/data").GetFiles("*", SearchOption.AllDirectories);
            using (var content = File.OpenHandle(packs.MaxBy(each => each.Length)!.FullName, access: FileAccess.Write))
                await RandomAccess.WriteAsync(content, new byte[16], 1000);
            Assert.StartsWith(
                "claim shop/data",
                (await Assert.ThrowsAsync<IOException>(() => last.VerifyAsync(saved, stop.Token))).Message
            );
            Assert.Empty(Directory.GetDirectories(world.Agents["n1"].Claims, "pvc-backup*"));
        }
        finally
        {
            await stop.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => controller);
        }

        VolumeRun Run(string id, string onLeader) =>
            new(
                cluster,
                settings,
                target,
                id,
                repository => new(new(repository) { Root = onLeader }, $"{world.Root}/scratch", TimeProvider.System),
                _ => Task.CompletedTask
            );
    }
}
