using System.Security.Cryptography;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Outcomes;
using Orchestrator.Store;
using Orchestrator.Store.Archive;
using static Orchestrator.ControlPlane.Tests.Store.ArchivedStore;

namespace Orchestrator.ControlPlane.Tests.Store;

/// <summary>The history on disk under purges, gaps, damage and a full disk.</summary>
public sealed class ArchiveFaultTests
{
    [Fact]
    public async Task Rotation_and_purge_leave_no_old_bytes_in_the_files()
    {
        await using ArchivedStore server = new();
        await server.StartAsync();
        var first = await server.PutAsync(Password("b2xk"));
        var second = await server.PutAsync(Password("bmV3"));
        await server.EvictAsync();

        foreach (var key in (EncryptionKey[])[EncryptionKey.Generate(), EncryptionKey.Generate()])
        {
            await ErasingAsync(() => server.Store.ActivateKeyAsync(key, "admin", default));
            Assert.Equal([key.Id, key.Id], Rows(server).Select(row => row.KeyId));
            Assert.Equal("b2xk", PasswordAt(server, first).Data["key"]);
        }

        await ErasingAsync(async () =>
            Assert.Equal(1, (await server.Store.PurgeAsync(Password("").Key, "admin", default)).Versions)
        );
        Assert.True(PasswordAt(server, first).IsPurged());
        Assert.Equal(
            [false, true],
            server.Store.Changes(new(), 0, second).Select(each => Assert.IsType<Secret>(each.Read().After).IsPurged())
        );

        async Task ErasingAsync(Func<Task> change)
        {
            var old = Rows(server);
            Assert.All(old, row => Assert.True(IsOnDisk(row)));
            await change();
            await server.StartAsync();
            await server.EvictAsync();
            Assert.False(server.Store.HasObsoleteFiles);
            Assert.DoesNotContain(old, IsOnDisk);
        }

        bool IsOnDisk(ArchivedChange row) =>
            Directory
                .GetFiles(server.Directory)
                .Any(file => File.ReadAllBytes(file).AsSpan().IndexOf(row.Content.Span) >= 0);
    }

    [Fact]
    public async Task A_server_that_missed_a_purge_copies_the_history_without_the_secret()
    {
        await using ArchivedStore leader = new(),
            follower = new();
        await leader.StartAsync();
        var first = await leader.PutAsync(Password("b2xk"));
        await leader.PutAsync(Password("bmV3"));
        await follower.StartAsync(leader.Snapshot());
        follower.Archive.Flush();
        var stale = follower.Archive.Export(new() { LastId = long.MaxValue });
        await leader.Store.PurgeAsync(Password("").Key, "admin", default);
        var good = await leader.PutAsync(Map("shop", "settings", "good"));
        for (var page = 0; page < 4; page++)
            await leader.PutAsync(Map("shop", "settings", RandomNumberGenerator.GetHexString(800_000)));
        await leader.EvictAsync();

        await follower.StartAsync(leader.Snapshot());
        Assert.Throws<CompactedException>(() => PasswordAt(follower, first));
        follower.Archive.Flush();
        Assert.False(await follower.Archive.CopyFromAsync(_ => Task.FromResult(stale)));
        await CopyAsync(leader, follower);

        Assert.True(PasswordAt(follower, first).IsPurged());
        Assert.Equal("good", follower.ValueAt(good));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Damage_is_reported_and_repaired_from_another_server(bool inHeader)
    {
        await using ArchivedStore leader = new(),
            follower = new();
        await leader.StartAsync();
        var good = await leader.PutAsync(Map("shop", "settings", "good"));
        await leader.PutAsync(Map("shop", "settings", "bad"));
        await follower.StartAsync(leader.Snapshot());
        await leader.EvictAsync();
        await follower.EvictAsync();
        var row = Rows(follower)[0];

        await follower.StartAsync(whileStopped: () =>
        {
            var file = Assert.Single(Directory.GetFiles(follower.Directory));
            var bytes = File.ReadAllBytes(file);
            bytes[inHeader ? 0 : bytes.AsSpan().IndexOf(row.Content.Span) + 30] ^= 1;
            File.WriteAllBytes(file, bytes);
        });
        follower.Archive.Flush();
        Assert.Throws(inHeader ? typeof(CompactedException) : typeof(HistoryUnavailableException), () =>
            follower.ValueAt(good)
        );
        Assert.Equal([DependencyChecks.HistoryDamage], follower.FailingChecks());
        await CopyAsync(leader, follower);

        Assert.Equal("good", follower.ValueAt(good));
        Assert.Empty(follower.FailingChecks());
    }

    [Fact]
    public async Task A_full_disk_is_reported_and_loses_no_change_of_people()
    {
        await using ArchivedStore server = new();
        using SmallDisk disk = new(server.Directory, megabytes: 8);
        await server.StartAsync();
        await server.PutAsync(Map("shop", "settings", 1));
        await server.PutAsync(Map("shop", "settings", 2));
        server.Archive.Flush();

        disk.Fill();
        await server.PutAsync(Map("shop", "settings", 3));
        await server.EvictAsync();
        Assert.Equal([DependencyChecks.HistoryArchive], server.FailingChecks());
        Assert.True(server.Store.OldestRevision > 3);
        Assert.Equal(("1", "2"), (server.ValueAt(1), server.ValueAt(2)));

        disk.Resize(8);
        server.Archive.Flush();
        await server.StartAsync();
        Assert.Empty(server.FailingChecks());
        Assert.Equal(("1", "2"), (server.ValueAt(1), server.ValueAt(2)));
    }

    static async Task CopyAsync(ArchivedStore from, ArchivedStore to)
    {
        Assert.True(to.Archive.IsPartial);
        await to.Archive.CompleteAsync([
            () => to.Archive.CopyFromAsync(request => Task.FromResult(from.Archive.Export(request))),
        ]);
        Assert.False(to.Archive.IsPartial);
    }

    static List<ArchivedChange> Rows(ArchivedStore server) =>
        [.. server.Archive.Export(new() { LastId = long.MaxValue }).Changes];

    static Secret Password(string value) =>
        new()
        {
            Metadata = new()
            {
                Name = "db",
                Namespace = "shop",
                Uid = "db",
            },
            Data = new Dictionary<string, string> { ["key"] = value },
        };

    static Secret PasswordAt(ArchivedStore server, long revision) =>
        Assert.IsType<Secret>(server.Store.StateAt(new(revision, null)).Find(Password("").Key));
}
