using System.Reflection;
using System.Text;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Backups;
using Orchestrator.Contracts.Security;
using Orchestrator.Model;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Storage;
using Orchestrator.Registry;
using Orchestrator.ServerCore.Leading;
using Orchestrator.ServerCore.Security;
using Orchestrator.Store;
using Orchestrator.Volumes;
using Orchestrator.Volumes.Backups;

namespace Orchestrator.Compatibility.Formats;

/// <summary>The cluster backups, restores and local snapshots of a release.</summary>
public sealed class BackupFormatTests
{
    [Theory]
    [MemberData(nameof(Release.NamesWithFeatures), MemberType = typeof(Release))]
    public async Task The_schedule_is_read_with_its_target_progress_and_volumes(string name)
    {
        using var recorded = await RecordedFeatures.OpenAsync(name);
        var settings = BackupSettings.Of(recorded.State);

        Assert.NotNull(settings);
        recorded.AssertRecord("cluster-backup", settings);
        recorded.AssertRecord("cluster-backup-progress", BackupProgress.Of(recorded.State, settings));
        recorded.AssertRecords("cluster-backup-volume ", SavedVolume.All(recorded.State, settings));
        var target = settings.Target(bytes => ClusterKey.Open(ClusterKeyOf(recorded), bytes));
        Assert.Equal(RecoveryKeyOf(recorded).Id, target.RecoveryKey().Id);
    }

    [Theory]
    [MemberData(nameof(Release.NamesWithFeatures), MemberType = typeof(Release))]
    public async Task The_recovery_key_restores_the_state_the_CA_the_image_and_the_volume(string name)
    {
        using var recorded = await RecordedFeatures.OpenAsync(name);
        var key = RecoveryKeyOf(recorded);
        var target = BackupTarget.FromEnvironment(recorded.Files["backups"], key);

        var snapshots = await Task.WhenAll(
            RestoreAsync(target.ForState(), "state"),
            RestoreAsync(target.ForVolumes("copied"), "volume")
        );

        var state = OfflineStore
            .Inspect(recorded.Files[$"state/{RegistryBackup.StateName}"], new([]) { Keys = [key] })
            .State;
        var volume = Assert.Single(SavedVolume.All(state, BackupSettings.Of(state)!));
        Assert.Equal(StateBackups.HostOf(state), snapshots[0].Claim);
        Assert.Equal([volume.Run], snapshots[0].Runs);
        Assert.StartsWith(volume.Snapshot, snapshots[1].Id, StringComparison.Ordinal);
        Assert.Equal(ClusterKeyOf(recorded), ClusterIdentity.KeyOf(state, [key], own: null));
        Assert.NotNull(new RegistryIndex(state).Resolve("note", "1"));
        foreach (var (_, digest, _) in new RegistryIndex(state).ReplicatedFiles())
        {
            await using var blob = File.OpenRead(recorded.Files[$"state/{RegistryBackup.NameOf(digest)}"]);
            Assert.Equal(digest, await digest.ComputeAsync(blob, default));
        }

        var page = Assert.Single(Directory.GetFiles(recorded.Files["volume"], "page", SearchOption.AllDirectories));
        Assert.Equal(recorded.Text("copied/site/page"), await File.ReadAllTextAsync(page));

        async Task<BackupSnapshot> RestoreAsync(BackupRepository source, string directory)
        {
            ResticRepository repository = new(source, recorded.Files[$"{directory}-scratch"], TimeProvider.System);
            var snapshot = Assert.Single(await repository.ListAsync(default));
            await repository.RestoreAsync(
                snapshot,
                Directory.CreateDirectory(recorded.Files[directory]).FullName,
                sparse: false,
                (_, _) => Task.CompletedTask,
                default
            );
            return snapshot;
        }
    }

    [Theory]
    [MemberData(nameof(Release.NamesWithFeatures), MemberType = typeof(Release))]
    public async Task An_unfinished_restore_knows_its_volumes_pods_and_nodes(string name)
    {
        using var recorded = await RecordedFeatures.OpenAsync(name, store: "restoring");

        recorded.AssertRecord("cluster-restore", Recovery.Of(recorded.State));
        recorded.AssertRecords("cluster-restore-volume ", recorded.State.ReadAll<PendingVolume>(PendingVolume.Prefix));
        var pod = recorded.State.Read(
            Recovery.RecordOf(recorded.Find<Pod>("device")),
            Volumes.BackupJson.Default.ByteArray
        );
        Assert.NotNull(pod);
        recorded.AssertWhole(
            Encoding.UTF8.GetString(pod),
            OfflineCluster.ToJson(ModelJson.DecodeResource(pod)).ToJsonString()
        );
        Assert.Equal(["n2", "s1"], RestoreEpoch.AwaitedNodes(recorded.State).Order());
    }

    [Theory]
    [MemberData(nameof(Release.NamesWithFeatures), MemberType = typeof(Release))]
    public async Task Server_store_and_agent_have_the_incarnation_of_the_restore(string name)
    {
        using var recorded = await RecordedFeatures.OpenAsync(name);
        var server = new CredentialFiles(recorded.Files["data/pki"]).Current.Identity;

        Assert.NotEmpty(server.Incarnation);
        Assert.Equal(server.Incarnation, MemberRecord.Incarnation(recorded.State));
        recorded.AssertRecords("member-", MemberRecord.All(recorded.State));
        // AcceptsServer would show it too, but only while the recorded certificates are valid.
        var known = typeof(CredentialFiles).GetField("_incarnation", BindingFlags.NonPublic | BindingFlags.Instance);
        Assert.Equal(server.Incarnation, known?.GetValue(new CredentialFiles(recorded.Files["n2/pki"])));
    }

    [Theory]
    [MemberData(nameof(Release.NamesWithFeatures), MemberType = typeof(Release))]
    public async Task Local_snapshots_are_found_and_have_every_object(string name)
    {
        using var recorded = await RecordedFeatures.OpenAsync(name);
        LocalSnapshots snapshots = new(recorded.Files["snapshots"], recorded.Files["snapshots.key"]);

        Assert.NotNull(snapshots.Newest(LocalSnapshots.Periodic));
        Assert.NotNull(snapshots.Newest(LocalSnapshots.BeforeUpgrade));
        foreach (var path in Directory.GetFiles(recorded.Files["snapshots"]))
        {
            var state = OfflineStore.Inspect(path, new([snapshots.Keys, recorded.Files.Store().Keys!])).State;
            recorded.Release.AssertNoProblems(
                "a local snapshot reads differently.",
                JsonLoss.Between(
                    ReleaseFiles.Items(recorded.Files["snapshot-objects.json"]),
                    OfflineCluster.ObjectsOf(state)
                )
            );
        }
    }

    static byte[] ClusterKeyOf(RecordedFeatures recorded) => ClusterIdentity.KeyIn(new(recorded.Files["data/pki"]))!;

    static EncryptionKey RecoveryKeyOf(RecordedFeatures recorded) =>
        Assert.Single(new KeyFile(recorded.Files["recovery.key"]).Keys);
}
