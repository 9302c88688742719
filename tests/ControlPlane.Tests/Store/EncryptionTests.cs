using System.Text;
using Orchestrator.ApiServer.Rollbacks;
using Orchestrator.Contracts.Security;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.History;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Store;
using Orchestrator.Store.Raft;
using Orchestrator.Testing;

namespace Orchestrator.ControlPlane.Tests.Store;

/// <summary>Encryption, rotation and purging in one real store.</summary>
public sealed class EncryptionTests : IAsyncLifetime, IDisposable
{
    const string Old = "marked-old-value";
    const string New = "marked-new-value";

    static readonly ResourceKey Password = SecretOf(Old).Key;
    static readonly ConfigMap Settings = new()
    {
        Metadata = new()
        {
            Name = "settings",
            Namespace = "shop",
            Uid = "s",
        },
    };

    readonly TempDirectory _temp = new();
    readonly StoreOptions _options;
    ClusterStore? _store;

    public EncryptionTests() =>
        _options = RaftMember.Alone(_temp["store"]) with
        {
            LogSegmentBytes = 1 << 20,
            OperationTimeout = TimeSpan.FromMinutes(1),
        };

    ClusterStore Store => _store ?? throw new InvalidOperationException("the store is closed");

    public Task InitializeAsync() => ReopenAsync();

    public async Task DisposeAsync()
    {
        if (Interlocked.Exchange(ref _store, null) is { } store)
            await store.DisposeAsync();
    }

    public void Dispose() => _temp.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Plaintext_is_erased_even_if_the_server_restarts_first(bool afterSnapshot)
    {
        var first = await WriteAsync(new Create(SecretOf(Old)));
        await SnapshotAsync();
        Assert.Equal(2, (await SecretScanner.FindAsync(Old, _temp.Path)).Count); // the segment and the snapshot
        await RotateAsync();
        await WriteAsync(new Update(SecretOf(New)));
        if (afterSnapshot)
            await SnapshotAsync();

        await ReopenAsync();
        await EraseAsync();
        await ReopenAsync();

        Assert.False(Store.HasObsoleteFiles);
        Assert.Empty(await SecretScanner.FindAsync(Old, _temp.Path));
        Assert.Empty(await SecretScanner.FindAsync(New, _temp.Path));
        Assert.Equal((Old, New), (ValueIn(At(first)), ValueIn(Store.Current)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_missing_or_wrong_key_stops_the_start_and_loses_nothing(bool afterSnapshot)
    {
        var key = await RotateAsync();
        Assert.False(Store.HasObsoleteFiles); // there was no Secret
        await WriteAsync(new Create(SecretOf(Old)));
        if (afterSnapshot)
            await SnapshotAsync();
        new KeyFile(_temp["wrong"]).GetOrCreate();

        foreach (var file in (string[])["missing", "wrong"])
        {
            var failure = await Assert.ThrowsAsync<MissingKeyException>(() => ReopenAsync(file));
            Assert.Equal($"encryption key {key.Id} is missing from {_temp[file]}", failure.Message);
        }

        await ReopenAsync();
        Assert.Equal(Old, ValueIn(Store.Current));
    }

    [Fact]
    public async Task After_a_rotation_only_the_new_key_opens_the_store()
    {
        new KeyFile(_temp["old"]).Add([await RotateAsync()]);
        await WriteAsync(new Create(SecretOf(Old)));
        new KeyFile(_temp["new"]).Add([await RotateAsync()]);
        await EraseAsync();

        await Assert.ThrowsAsync<MissingKeyException>(() => ReopenAsync("old"));
        await ReopenAsync("new");
        Assert.Equal(Old, ValueIn(Store.Current));
    }

    [Fact]
    public async Task An_entry_that_missed_the_rotation_is_erased_too()
    {
        await RotateAsync();
        var late = new Command("late", DateTimeOffset.UtcNow, "user") { Operations = [new Create(SecretOf(Old))] };
        await Store.Log.ProposeAsync(Batch.Join([Batch.Encode(late)]), null, null, default);

        await EraseAsync();

        Assert.Empty(await SecretScanner.FindAsync(Old, _temp.Path));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_purged_value_is_gone_from_reads_watches_rollbacks_and_backups(bool deleted)
    {
        await RotateAsync();
        var first = await WriteAsync(new Create(SecretOf(Old)), new Create(SecretOf("untouched", "other")));
        await Task.WhenAll(Enumerable.Range(0, 70).Select(i => WriteAsync(new Create(SecretOf("", $"filler-{i}"))))); // past a milestone
        var last = await WriteAsync(
            deleted ? new Delete(Password) : new Update(SecretOf(New)),
            new Update(SecretOf("changed", "other"))
        );
        Assert.NotEmpty(await FindInDecryptedBackupAsync(Old));

        Assert.Equal(1, (await Store.PurgeAsync(Password, "admin", default)).Versions);

        await AssertPurgedAsync();
        await ReopenAsync(); // from the log
        await AssertPurgedAsync();
        await EraseAsync();
        await ReopenAsync(); // from the snapshot
        await AssertPurgedAsync();

        async Task AssertPurgedAsync()
        {
            Assert.Equal(deleted ? null : New, ValueIn(Store.Current));
            Assert.Equal(deleted ? null : New, ValueIn(At(last)));
            Assert.All([first, last - 1], revision =>
                Assert.True(Assert.IsType<Secret>(At(revision).Find(Password)).IsPurged())
            );
            Assert.Empty(Assert.IsType<Secret>(Store.RevisionsBetween(last - 1, last)[0].Changes[0].Before).Data);
            await Assert.ThrowsAsync<CompactedException>(async () => await Store.WatchAsync(last - 1).FirstAsync());
            Assert.Equal(last + 1, (await Store.WatchAsync(last).FirstAsync()).Revision);
            var rollback = Rollback.Decide(At(first), Store.Current, each => each.Key == Password, () => "uid");
            Assert.Equal((Rollback.Action.Left, 0), (Assert.Single(rollback.Steps).Action, rollback.Operations.Count));
            Assert.Empty(await FindInDecryptedBackupAsync(Old));
            Assert.NotEmpty(await FindInDecryptedBackupAsync("untouched"));
        }
    }

    [Fact]
    public async Task A_backup_opens_with_its_key_or_the_servers_and_without_either_yields_all_but_Secrets()
    {
        await RotateAsync();
        await WriteAsync(new Create(SecretOf(Old)), new Create(Settings));
        var key = new KeyFile(_temp["backup.key"]);
        var backup = await BackupAsync(key.GetOrCreate());
        var target = RaftMember.Alone(_temp["restored"]) with { Keys = new KeyFile(_temp["restored.keys"]) };

        await Assert.ThrowsAsync<MissingKeyException>(() => OfflineStore.RestoreAsync(backup, target, default));
        Assert.False(Directory.Exists(target.DataDirectory));
        Assert.Equal(Old, ValueIn(OfflineStore.Inspect(backup, new([new KeyFile(_temp["keys"])])).State));
        List<string> skipped = [];
        var rest = OfflineStore.Inspect(backup, new([], skipped.Add)).State;
        Assert.Equal([Password.ToString()], skipped);
        Assert.Null(rest.Find(Password));
        Assert.NotNull(rest.Find(Settings.Key));

        await OfflineStore.RestoreAsync(backup, target, new([key]), default);
        await using var restored = await RaftMember.OpenStoreAsync(target);
        Assert.Equal(Old, ValueIn(restored.Current));
        Assert.Empty(await SecretScanner.FindAsync(Old, _temp.Path));
    }

    [Theory]
    [InlineData("\r\n", null)]
    [InlineData("\n\nc2hvcnQ=\n", 3)]
    [InlineData("x", 1)]
    public void A_key_file_is_read_or_its_bad_line_is_named(string suffix, int? line)
    {
        var (key, path) = (EncryptionKey.Generate(), _temp["edited"]);
        File.WriteAllText(path, Convert.ToBase64String(key.Bytes) + suffix, Encoding.UTF8); // with a byte order mark

        if (line is null)
            Assert.Equal(key.Id, Assert.Single(new KeyFile(path).Keys).Id);
        else
            Assert.StartsWith(
                $"{path}:{line}: ",
                Assert.Throws<IOException>(() => new KeyFile(path)).Message,
                StringComparison.Ordinal
            );
    }

    static Secret SecretOf(string value, string name = "password") =>
        new()
        {
            Metadata = new()
            {
                Name = name,
                Namespace = "shop",
                Uid = name,
                Annotations = new Dictionary<string, string> { ["last-applied"] = value },
            },
            Data = new Dictionary<string, string> { ["k"] = Convert.ToBase64String(Encoding.UTF8.GetBytes(value)) },
        };

    static string? ValueIn(ClusterState state) =>
        state.Find(Password) is Secret secret ? Encoding.UTF8.GetString(secret.Content().Single().Value) : null;

    ClusterState At(long revision) => Store.StateAt(new PointInTime(revision, null));

    async Task ReopenAsync(string keyFile = "keys")
    {
        await DisposeAsync();
        _store = await RaftMember.OpenStoreAsync(_options with { Keys = new KeyFile(_temp[keyFile]) });
        await _store.ReadAsync();
    }

    async Task<long> WriteAsync(params Operation[] operations) =>
        Assert
            .IsType<Applied>(
                await Store.WriteAsync(
                    new Command($"{Guid.NewGuid()}", DateTimeOffset.UtcNow, "user") { Operations = operations }
                )
            )
            .Revision;

    async Task<EncryptionKey> RotateAsync()
    {
        var key = EncryptionKey.Generate();
        await Store.ActivateKeyAsync(key, "admin", default);
        return key;
    }

    async Task SnapshotAsync() => (await Store.SnapshotAsync(Store.Log.AppliedIndex + 1, default))?.Content.Dispose();

    async Task EraseAsync()
    {
        Assert.True(Store.HasObsoleteFiles);
        await Store.EraseObsoleteFilesAsync(default);
        await Eventually.HoldsAsync(() => !Store.HasObsoleteFiles, "the old files to be deleted");
    }

    async Task<string> BackupAsync(EncryptionKey? key)
    {
        using var backup = await Store.ExportAsync(key, default);
        await using var file = File.Create(_temp["backup"]);
        await backup.Content.CopyToAsync(file);
        return file.Name;
    }

    /// <summary>In a backup that includes its key, as an earlier orch gets it.</summary>
    async Task<IReadOnlyList<string>> FindInDecryptedBackupAsync(string value)
    {
        SnapshotFile.Read(await BackupAsync(key: null), stream =>
        {
            var (state, kept) = StateSnapshot.Read(stream);
            using var plain = File.Create(_temp["decrypted"]);
            StateSnapshot.Write(plain, state, kept);
        });
        return await SecretScanner.FindAsync(value, _temp["decrypted"]);
    }
}
