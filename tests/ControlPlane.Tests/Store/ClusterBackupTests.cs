using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Backups;
using Orchestrator.Contracts.Security;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.State;
using Orchestrator.Reconcile;
using Orchestrator.Registry;
using Orchestrator.ServerCore.Leading;
using Orchestrator.ServerCore.Peering;
using Orchestrator.ServerCore.Security;
using Orchestrator.Store;
using Orchestrator.Testing;
using Orchestrator.Volumes;
using Orchestrator.Volumes.Backups;

namespace Orchestrator.ControlPlane.Tests.Store;

/// <summary>Scheduled backups, local snapshots and restores of one real store, with real restic.</summary>
public sealed class ClusterBackupTests : IAsyncLifetime, IDisposable
{
    const string Value = "marked-secret-value";

    static readonly TimeSpan Life = TimeSpan.FromDays(1);
    static readonly Secret Password = new()
    {
        Metadata = new()
        {
            Namespace = "shop",
            Name = "db",
            Uid = "u",
            Annotations = new Dictionary<string, string> { ["value"] = Value },
        },
    };

    readonly TempDirectory _temp = new();
    readonly EncryptionKey _key = EncryptionKey.Generate();
    readonly CredentialFiles _files;
    ClusterStore _store = null!; // until InitializeAsync

    public ClusterBackupTests() => _files = new(_temp["old/pki"]);

    static DateTimeOffset Now => DateTimeOffset.UtcNow;

    ClusterBackupStatus Status => ClusterBackupsService.StatusOf(_store.Current, Now, isAdministrator: true);

    public async Task InitializeAsync()
    {
        ClusterAuthority.Found(_files, "old", Life, Now);
        _store = await ClusterStore.OpenAsync(
            OptionsOf("old"),
            _ => throw new InvalidOperationException(),
            TimeProvider.System,
            NullLoggerFactory.Instance,
            default
        );
        await WriteAsync([
            new Create(Password),
            new Create(AuthorityRecord.Parse(_files.ReadSecret(ClusterAuthority.NewFile)!).ToRecord()),
        ]);
    }

    public async Task DisposeAsync() => await _store.DisposeAsync();

    public void Dispose() => _temp.Dispose();

    [Fact]
    public async Task Backups_are_verified_and_pruned_within_their_series_and_every_fault_is_a_problem()
    {
        await RotateAsync();
        var target = BackupTarget.FromEnvironment(Directory.CreateDirectory(_temp["share"]).FullName, _key);
        RegistryStorage storage = new(_temp["old/registry"]) { MinFreeBytes = 0 };
        BlobFiles blobs = new(storage);
        StateBackups states = new(_store, storage, blobs, new(blobs, replicas: null!), _files, TimeProvider.System);
        await File.WriteAllTextAsync(
            $"{Directory.CreateDirectory(_temp["old/registry/blobs"]).FullName}/layer",
            "in every snapshot"
        );
        BackupSettings settings = new(
            target.Root,
            target.ToByteArray(),
            await states.CreateAsync(target, default),
            "0 3 * * *",
            new Dictionary<string, int> { ["last"] = 1 }
        )
        {
            Since = Now,
        };
        VolumeCluster cluster = new(
            () => _store.Current,
            (operations, _) => WriteAsync(operations),
            (after, concerns, timeout, token) =>
                _store.ChangeAsync(after, concerns, timeout, TimeProvider.System, token),
            Nodes: null!,
            TimeProvider.System
        );

        var beforeRestore = await RunAsync();
        Assert.Empty(Status.Problems);
        Assert.NotEqual(0, Status.VerifiedUnixSeconds);
        settings = settings with { Id = BackupSettings.NewId() };
        await RunAsync();
        var verified = await RunAsync();
        Assert.Equal(
            [beforeRestore, verified],
            (await states.Open(target.ForState()).ListAsync(default)).Select(each => each.Id[..8])
        );
        Assert.InRange(
            BackupProgress.Of(_store.Current, settings).NextRun(settings) ?? default,
            settings.Since,
            Now.AddDays(1)
        );
        Assert.EndsWith(
            "is overdue",
            Assert.Single(ClusterBackupsService.StatusOf(_store.Current, Now.AddDays(2), true).Problems)
        );

        foreach (var pack in Directory.GetFiles(_temp["share/_state/data"], "*", SearchOption.AllDirectories))
            await File.WriteAllBytesAsync(pack, new byte[new FileInfo(pack).Length]);
        Assert.Equal(verified, await RunAsync());
        Assert.StartsWith("a trial restore failed", Assert.Single(Status.Problems));
        Assert.Equal(3, Directory.GetFiles(_temp["share/_state/snapshots"]).Length);

        Directory.Delete(_temp["share/_state"], recursive: true);
        await RunAsync();
        Assert.Contains("must be shared by all machines, and mounted", Status.Problems[^1]);
        Assert.False(Directory.Exists(_temp["share/_state"]));
        var restricted = ClusterBackupsService.StatusOf(_store.Current, Now, isAdministrator: false);
        Assert.Single(restricted.Problems);
        Assert.DoesNotContain(target.Root, $"{restricted}");

        async Task<string?> RunAsync()
        {
            await WriteAsync([_store.Current.Put(BackupSettings.Name, settings)]);
            await new BackupRun(cluster, states, settings, NullLogger.Instance).RunAsync(bytes => bytes, "", default);
            return BackupProgress.Of(_store.Current, settings).VerifiedSnapshot;
        }
    }

    [Fact]
    public async Task A_restore_keeps_the_CA_for_agents_and_shuts_out_the_earlier_servers()
    {
        await RotateAsync();
        var agent = new CredentialFiles(_temp["agent"]);
        using var agentKey = CredentialFiles.NewKey();
        var authority = AuthorityRecord.Of(_store.Current)!;
        Identity joinedLater = new(Purpose.Agent, "n1", Identity.NewMembership(Now, null));
        agent.Replace(
            authority
                .Signing(ClusterIdentity.KeyIn(_files)!)
                .Sign(CredentialFiles.RequestFor(agentKey), joinedLater, Now, Life),
            agentKey,
            authority.RootsPem
        );
        await WriteAsync([new Create(new ServerInfo("old", $"{_store.Self}", "https://127.0.0.1:1", "").ToRecord())]);
        using (var backup = await _store.ExportAsync(_key, default, ClusterIdentity.Attach(_files, _key, Now)))
        await using (var file = File.Create(_temp["backup"]))
            await backup.Content.CopyToAsync(file);

        Assert.Contains(
            "server old still responds",
            (await Assert.ThrowsAsync<IOException>(() => RestoreAsync("new", TimeSpan.Zero, force: false))).Message
        );
        var (state, restored) = await RestoreAsync("new", TimeSpan.Zero, force: true);

        Assert.NotNull(state.Find(Password.Key));
        Assert.Null(state.Find(OfflineStore.Attachment));
        Assert.True(state.IsCopy());
        Assert.True(UserRecord.IsRevoked(state, UserRecord.FindOrNew(state, "ann").IdentityWith([])));
        Assert.False(UserRecord.IsRevoked(state, UserRecord.AdminIdentity(state)));
        Assert.NotNull(restored.ReadSecret(ClusterCopy.VipHoldFile));
        Assert.Empty(await SecretScanner.FindAsync(Value, _temp["new"]));
        Gate gate = new(restored, NullLoggerFactory.Instance);
        Assert.Equal("n1", gate.Judge(agent.Current.Certificate, "API")?.Name);
        Assert.Null(gate.JudgeServer(_files.Current.Certificate, "Raft"));
        Assert.False(restored.AcceptsServer(_files.Current.Certificate));
        Assert.True(agent.AcceptsServer(_files.Current.Certificate));
        Assert.True(agent.AcceptsServer(restored.Current.Certificate));
        Assert.False(new CredentialFiles(_temp["agent"]).AcceptsServer(_files.Current.Certificate));
        var removed = MemberRecord
            .Removal(state, "n1", Now, Life)
            .Aggregate(state, (next, each) => next.Offline(each, Now));
        Assert.True(MemberRecord.Of(removed, "n1")?.Excludes(joinedLater));

        var (again, second) = await RestoreAsync("second", TimeSpan.FromMinutes(10), force: true);
        Assert.True(again.Revision > state.Revision + 1_000_000);
        Assert.Null(new Gate(second, NullLoggerFactory.Instance).JudgeServer(restored.Current.Certificate, "Raft"));
    }

    [Fact]
    public async Task Local_snapshots_are_few_encrypted_and_erased_with_the_Secrets_in_them()
    {
        var upgrade = _store.SaveLocalSnapshot(LocalSnapshots.BeforeUpgrade);
        await RotateAsync();
        FakeTimeProvider clock = new(Now);
        using (LocalSnapshotLoop loop = new(_store, clock, NullLogger<LocalSnapshotLoop>.Instance))
        {
            await loop.StartAsync(default);
            await Eventually.HoldsAsync(
                () =>
                {
                    clock.Advance(LocalSnapshotLoop.CheckInterval);
                    return _store.LocalSnapshots?.Newest(LocalSnapshots.Periodic) is not null;
                },
                "the first snapshot"
            );
            await loop.StopAsync(default);
        }

        for (var count = 0; count < 6; count++)
        {
            await WriteAsync([_store.Current.Put("count", $"{count}")]);
            _store.SaveLocalSnapshot(LocalSnapshots.Periodic);
        }

        var all = Directory.GetFiles(_temp["old/snapshots"]);
        Assert.Equal(5 + 1, all.Length);
        Assert.Empty(await SecretScanner.FindAsync(Value, _temp["old/snapshots"]));
        Assert.All(all, path =>
            Assert.NotNull(
                OfflineStore
                    .Inspect(path, new([_store.LocalSnapshots!.Keys]) { Keys = _store.Keys })
                    .State.Find(Password.Key)
            )
        );

        await RotateAsync();
        Assert.Equal([upgrade], Directory.GetFiles(_temp["old/snapshots"]));
        await _store.PurgeAsync(Password.Key, "admin", default);
        await _store.EraseObsoleteFilesAsync(default);
        Assert.Empty(Directory.GetFiles(_temp["old/snapshots"]));
    }

    [Fact]
    public void A_schedule_is_checked_and_the_newest_snapshot_is_chosen_only_if_it_is_unambiguous()
    {
        ScheduleBackupsRequest good = new()
        {
            Target = BackupTarget.FromEnvironment("/mnt/backups", _key),
            Schedule = "0 3 * * *",
            MaxPauseSeconds = 10,
            Keep = { ["daily"] = 7 },
        };
        Assert.Empty(ScheduleRules.Problems(good, Now));
        ScheduleBackupsRequest bad = new(good)
        {
            Schedule = "nightly",
            Target = { Root = "backups" },
            Keep = { ["daily"] = 0 },
            VerifyDays = -1,
        };
        Assert.Equal(
            ["schedule", "directory", "keep", "verify-days"],
            ScheduleRules.Problems(bad, Now).Select(each => each.Split(':')[0])
        );

        Assert.Equal("2", ClusterRestore.Pick(Series("aab"), null).Id);
        Assert.Throws<IOException>(() => ClusterRestore.Pick(Series("aba"), null));
        Assert.Equal("b", ClusterRestore.Pick(Series("aba"), "1").Schedule);
        Assert.Equal("1", ClusterRestore.OtherIncarnation(Series("aab"), new() { Schedule = "b" })?.Id);
        BackupSnapshot[] afterDrill =
        [
            new() { Id = "00000000", Schedule = "cluster-a.0" },
            new() { Id = "11111111", Schedule = "cluster-copy-b.1" },
        ];
        Assert.Contains("00000000", Assert.Throws<IOException>(() => ClusterRestore.Pick(afterDrill, null)).Message);

        static BackupSnapshot[] Series(string letters) =>
            [.. letters.Select((each, index) => new BackupSnapshot { Id = $"{index}", Schedule = $"{each}" })];
    }

    async Task<(ClusterState, CredentialFiles)> RestoreAsync(string name, TimeSpan later, bool force)
    {
        CredentialFiles files = new(_temp[$"{name}/pki"]);
        ClusterRestore restore = new(
            OptionsOf(name),
            new(_temp[$"{name}/registry"]),
            files,
            TextWriter.Null,
            new FakeTimeProvider(Now + later)
        )
        {
            KeepsIdentity = true,
            AsCopy = force,
            CertificateLife = Life,
        };
        return ((await restore.RunAsync(_temp["backup"], new([]) { Keys = [_key] }, default)).Content.State, files);
    }

    StoreOptions OptionsOf(string name) =>
        RaftMember.Alone(_temp[$"{name}/store"]) with
        {
            ServerName = name,
            OperationTimeout = TimeSpan.FromMinutes(1),
            Keys = new(_temp[$"{name}/pki/secrets.keys"]),
            LocalSnapshots = new(_temp[$"{name}/snapshots"], _temp[$"{name}/pki/snapshots.key"]),
        };

    async Task RotateAsync()
    {
        await _store.ActivateKeyAsync(EncryptionKey.Generate(), "admin", default);
        await _store.EraseObsoleteFilesAsync(default);
    }

    async Task<ApplyResult> WriteAsync(IReadOnlyList<Operation> operations) =>
        Assert.IsType<Applied>(
            await _store.WriteAsync(new Command($"{Guid.NewGuid()}", Now, "test") { Operations = operations })
        );
}
