using System.Net;
using System.Net.Sockets;
using Orchestrator.Oci;
using Orchestrator.Registry;
using Orchestrator.ServerCore.Peering;
using Orchestrator.Testing;
using static System.Net.HttpStatusCode;

namespace Orchestrator.ControlPlane.Tests.Registry;

public sealed class ReplicationTests
{
    [Fact]
    public async Task A_push_is_acknowledged_only_when_a_majority_has_its_files()
    {
        await using var servers = await RegistryServers.StartAsync(3);
        var client = servers.Client();
        await servers[2].App.StopAsync();
        var image = await client.PushAsync("web", "1", new("a"));
        Assert.All(image.Parts, part => Assert.Equal(part.Bytes, File.ReadAllBytes(servers[1].PathOf(part.Digest))));

        await servers[1].App.StopAsync();
        var blob = Content.Of("b");
        Assert.Contains("is on 1 of 3 servers", (await client.PutBlobAsync("web", blob)).Is(ServiceUnavailable).Text);
        (await client.GetAsync($"web/blobs/{blob.Digest}")).Is(NotFound);
        (await client.SendAsync("PUT", "web/manifests/2", Content.Index(image.Manifest))).Is(ServiceUnavailable);
        (await client.GetAsync("web/manifests/2")).Is(NotFound);
    }

    [Fact]
    public async Task A_push_waits_for_a_server_whose_first_copy_fails()
    {
        await using var servers = await RegistryServers.StartAsync(2);
        using TcpListener wrong = new(IPAddress.Loopback, 0);
        wrong.Start();
        await AdvertiseAsync(servers[0].Info with { Api = $"https://{wrong.LocalEndpoint}" });
        var blob = Content.Of("a");
        var push = servers.Client().PutBlobAsync("web", blob);
        using (await wrong.AcceptSocketAsync())
            await AdvertiseAsync(servers[0].Info);
        (await push).Is(Created);
        Assert.Equal(blob.Bytes, File.ReadAllBytes(servers[1].PathOf(blob.Digest)));

        await AdvertiseAsync(servers[0].Info with { Api = "https://127.0.0.1:1" });
        var refused = (await servers.Client().PutBlobAsync("web", Content.Of("b"))).Is(ServiceUnavailable);
        Assert.Contains("(server s0: Connection refused", refused.Text);

        Task AdvertiseAsync(ServerInfo info) => servers.WriteAsync(info.Put(servers[0].Store.Current)!);
    }

    [Fact]
    public async Task A_server_with_a_full_disk_takes_no_push_and_serves_every_blob_through_the_others()
    {
        await using var servers = await RegistryServers.StartAsync(3, (storage, index) =>
            index == 2 ? storage with { MinFreeBytes = long.MaxValue / 2 } : storage
        );
        var image = await servers.Client().PushAsync("web", "1", new("0123456789"));
        var full = servers.Client(2);
        Assert.Contains("too full", (await full.PutBlobAsync("web", Content.Of("b"))).Is(InsufficientStorage).Text);
        Assert.True(await full.HasAsync("web", image));
        Assert.Equal("345", (await full.GetAsync($"web/blobs/{image.Layer.Digest}", "Range: bytes=3-5")).Text);
        Assert.Empty(servers[2].Get<BlobFiles>().List());
    }

    [Fact]
    public async Task A_server_that_lost_its_files_catches_up_and_removes_what_was_collected()
    {
        await using var servers = await RegistryServers.StartAsync(2);
        var (kept, removed) = (
            await servers.Client().PushAsync("web", "1", new("a")),
            await servers.Client().PushAsync("web", "2", new("b"))
        );
        await servers.Grpc().RemoveAsync(new() { Name = "web:2" });
        foreach (var part in kept.Parts)
            File.Delete(servers[1].PathOf(part.Digest));
        Assert.True(File.Exists(servers[1].PathOf(removed.Digest)));
        var replicas = servers[1].Get<BlobReplicas>();
        Assert.Equal(3, await replicas.CountOnlyOnAsync(servers[0].Info, servers.Index, default));

        await servers[1].Get<BlobSync>().StartAsync(default);
        await Eventually.HoldsAsync(
            () =>
                servers[1]
                    .Get<BlobFiles>()
                    .List()
                    .ToHashSet()
                    .SetEquals(kept.Parts.Select(part => (ContentDigest)part.Digest)),
            "the files of the image that is left"
        );
        Assert.Equal(0, await replicas.CountOnlyOnAsync(servers[0].Info, servers.Index, default));
    }

    [Fact]
    public async Task A_damaged_file_is_neither_served_nor_copied_and_gives_way_to_a_good_one()
    {
        await using var servers = await RegistryServers.StartAsync(2);
        var image = await servers.Client().PushAsync("web", "1", new("a"));
        foreach (var part in image.Parts)
            Damage(0, part, TimeSpan.FromDays(1));
        Assert.True(await servers.Client().HasAsync("web", image));
        await Eventually.HoldsAsync(
            () => image.Parts.All(part => File.Exists(servers[0].PathOf(part.Digest))),
            "good copies"
        );

        // Bit rot leaves the file's time as it was.
        var rotten = (await servers.Client().PushAsync("web", "2", new("b"))).Layer;
        Damage(0, rotten, TimeSpan.Zero);
        File.Delete(servers[1].PathOf(rotten.Digest));
        await Assert.ThrowsAsync<RegistryException>(() =>
            servers[1].Get<BlobReplicas>().FetchAsync(rotten.Digest, 1, null)
        );
        await servers[0].Get<BlobSync>().ScrubAsync(default);
        Assert.False(File.Exists(servers[0].PathOf(rotten.Digest)));
        Assert.True(await servers.Client().HasAsync("web", image));

        void Damage(int server, Content content, TimeSpan later)
        {
            var path = servers[server].PathOf(content.Digest);
            var written = File.GetLastWriteTimeUtc(path);
            File.WriteAllBytes(path, new byte[content.Bytes.Length]);
            File.SetLastWriteTimeUtc(path, written + later);
        }
    }

    [Fact]
    public async Task What_all_servers_have_lost_is_reported_as_missing_so_that_a_push_restores_it()
    {
        await using var servers = await RegistryServers.StartAsync();
        var client = servers.Client();
        var image = await client.PushAsync("web", "1", new("a"));
        File.Delete(servers[0].PathOf(image.Layer.Digest));
        (await client.SendAsync("HEAD", "web/manifests/1")).Is(NotFound);
        (await client.SendAsync("HEAD", $"web/blobs/{image.Layer.Digest}")).Is(NotFound);
        (await client.PutBlobAsync("web", image.Layer)).Is(Created);
        Assert.True(await client.HasAsync("web", image));
    }

    [Fact]
    public async Task The_requests_of_one_upload_may_reach_different_servers()
    {
        await using var servers = await RegistryServers.StartAsync(2);
        var (blob, other) = (Content.Of("0123"), servers.Client(1));
        var upload = await servers.Client().StartUploadAsync("web");
        Assert.Equal(
            "0-1",
            (await other.SendAsync("PATCH", upload, Content.Of("01"), "Content-Range: 0-1")).Is(Accepted).Headers[
                "Range"
            ]
        );
        Assert.Equal(
            (416, "BLOB_UPLOAD_INVALID"),
            (await other.SendAsync("PATCH", upload, Content.Of("01"), "Content-Range: 0-1")).Error
        );
        var created = (await other.SendAsync("PUT", $"{upload}?digest={blob.Digest}", Content.Of("23"))).Is(Created);
        Assert.Equal(blob.Bytes, (await other.GetAsync(created.Headers["Location"])).Body);
    }

    [Fact]
    public async Task A_sweep_spares_a_file_that_a_push_claims_after_the_store_was_read()
    {
        await using var servers = await RegistryServers.StartAsync();
        var (files, image) = (servers[0].Get<BlobFiles>(), await servers.Client().PushAsync("web", "1", new("a")));
        await files.SweepAsync(() =>
        {
            Assert.True(files.Claim(image.Layer.Digest, 1));
            return Task.FromResult<IEnumerable<ContentDigest>>([]);
        });
        Assert.Equal([image.Layer.Digest], files.List());
    }

    [Fact]
    public async Task Pushes_through_two_servers_survive_collections_of_the_layers_that_they_share()
    {
        await using var servers = await RegistryServers.StartAsync(2);
        var pushing = Task.WhenAll(Enumerable.Range(0, 2).Select(PushAsync));
        while (!pushing.IsCompleted)
            foreach (var server in (RegistryServer[])[servers[0], servers[1]])
            {
                await server.Get<RegistryCollector>().CollectAsync(GarbageCollection.Immediate, default);
                await server.Get<BlobSync>().SweepAsync(default);
            }

        await pushing;

        async Task PushAsync(int server)
        {
            var (client, repository) = (servers.Client(server), $"web{server}");
            for (var round = 0; round < Cases.Or(10, 200); round++)
            {
                var image = await client.PushAsync(repository, "1", new($"{round % 2}"));
                Assert.True(await client.HasAsync(repository, image));
                Assert.All(image.Parts, part => Assert.True(File.Exists(servers[1 - server].PathOf(part.Digest))));
            }
        }
    }
}
