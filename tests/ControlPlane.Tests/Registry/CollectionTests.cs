using Grpc.Core;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;
using Orchestrator.Registry;
using static System.Net.HttpStatusCode;

namespace Orchestrator.ControlPlane.Tests.Registry;

/// <summary>What garbage collection keeps, the quota, and what a rollback runs.</summary>
public sealed class CollectionTests : IAsyncLifetime
{
    const int QuotaBytes = 10_000;

    RegistryServers _servers = null!; // set before each test
    OciClient _client = null!;
    ImageRegistry.ImageRegistryClient _grpc = null!;

    public async Task InitializeAsync()
    {
        _servers = await RegistryServers.StartAsync(1, (storage, _) => storage with { QuotaBytes = QuotaBytes });
        (_client, _grpc) = (_servers.Client(), _servers.Grpc());
        await _servers.PutAsync("""{"apiVersion":"v1","kind":"Namespace","metadata":{"name":"default"}}""");
    }

    public async Task DisposeAsync() => await _servers.DisposeAsync();

    [Fact]
    public async Task Prune_removes_an_overwritten_image_with_its_referrers_and_files()
    {
        var old = await _client.PushAsync("web", "1", new("a"));
        var signature = await _client.PushAsync("web", null, new("signed", $"\"subject\":{old.Manifest.Descriptor},"));
        Assert.Empty((await _grpc.PruneAsync(new())).Deleted);
        var current = await _client.PushAsync("web", "1", new("b"));

        var preview = await _grpc.PruneAsync(new() { DryRun = true });
        Assert.True(await _client.HasAsync("web", old));
        Assert.Equal(preview, await _grpc.PruneAsync(new()));
        Assert.Equal(old.Parts.Concat(signature.Parts).Sum(part => part.Bytes.Length), preview.FreedBytes);
        Assert.True(await _client.HasAsync("web", current));
        Assert.Equal(3, _servers[0].Get<BlobFiles>().List().Count);
    }

    [Fact]
    public async Task The_periodic_collection_leaves_an_untagged_image_for_a_day()
    {
        var old = await _client.PushAsync("web", "1", new("a"));
        var collector = _servers[0].Get<RegistryCollector>();
        _servers.Clock.Advance(TimeSpan.FromHours(20));
        await _client.PushAsync("web", "1", new("b"));
        _servers.Clock.Advance(TimeSpan.FromHours(23));
        Assert.Empty((await collector.CollectAsync(GarbageCollection.Periodic, default)).Manifests);
        _servers.Clock.Advance(TimeSpan.FromHours(2));
        Assert.Equal(
            old.Digest,
            Assert.Single((await collector.CollectAsync(GarbageCollection.Periodic, default)).Manifests).Digest
        );
    }

    [Fact]
    public async Task A_push_keeps_what_it_has_uploaded_or_found_for_an_hour()
    {
        var found = await _client.PushAsync("web", "1", new("found"));
        (await _client.SendAsync("HEAD", $"web/blobs/{found.Layer.Digest}")).Is(OK);
        await _client.PutBlobAsync("web", found.Config);
        var entry = await _client.PushAsync("web", null, new("entry of an index"));
        var abandoned = Content.Of("abandoned");
        await _client.PutBlobAsync("web", abandoned);
        await _grpc.RemoveAsync(new() { Name = "web:1" });
        _servers.Clock.Advance(TimeSpan.FromMinutes(59));
        var kept = await _grpc.PruneAsync(new() { IgnoreHistory = true });
        Assert.Equal(0, kept.FreedBytes);
        Assert.Equal(_servers.Index.UsedBytes(), kept.UnfinishedBytes);
        Assert.Equal(
            kept.UnfinishedBytes,
            (await _grpc.PruneAsync(new() { Unfinished = true, DryRun = true })).FreedBytes
        );

        (await _client.SendAsync("PUT", "web/manifests/2", found.Manifest)).Is(Created);
        (await _client.SendAsync("PUT", "web/manifests/3", Content.Index(entry.Manifest))).Is(Created);
        _servers.Clock.Advance(TimeSpan.FromMinutes(2));
        Assert.Equal(abandoned.Bytes.Length, (await _grpc.PruneAsync(new())).FreedBytes);
        Assert.True(await _client.HasAsync("web", found) && await _client.HasAsync("web", entry));
    }

    [Fact]
    public async Task What_a_pod_runs_or_a_template_pins_outlasts_its_tag_and_then_stays_for_the_history()
    {
        var running = await _client.PushAsync("web", "1", new("running"));
        var pinned = await _client.PushAsync("web", "1", new("pinned"));
        await _client.PushAsync("web", "1", new("current"));
        await _client.PushAsync("unused", "1", new("unused"));
        var pod = await _servers.PutAsync(
            $$$"""
            {"apiVersion":"v1","kind":"Pod","metadata":{"name":"p","namespace":"default"},"spec":{"containers":[{"name":"c","image":"web:1"}]},
             "status":{"containerStatuses":[{"name":"c","imageID":"{{{running.Digest}}}"}]}}
            """
        );
        var deployment = await DeployAsync($"docker.io/library/web:1@{pinned.Digest}", "first");
        var rejected = await Assert.ThrowsAsync<RpcException>(async () =>
            await _grpc.RemoveAsync(new() { Name = "web:1" })
        );
        Assert.Contains("is needed by default/pod/p", rejected.Status.Detail);
        Assert.Equal(["unused:1"], (await _grpc.PruneAsync(new() { All = true, IgnoreHistory = true })).Untagged);
        Assert.True(await _client.HasAsync("web", running) && await _client.HasAsync("web", pinned));

        await _servers.WriteAsync(new Delete(pod.Key), new Delete(deployment.Key));
        var kept = await _grpc.PruneAsync(new() { All = true });
        Assert.Equal(0, kept.FreedBytes);
        Assert.Equal(kept.HistoryBytes, (await _grpc.PruneAsync(new() { IgnoreHistory = true })).FreedBytes);
        Assert.False(await _client.HasAsync("web", running) || await _client.HasAsync("web", pinned));
    }

    [Fact]
    public async Task Each_revision_keeps_the_image_that_it_was_rolled_out_with()
    {
        var first = await _client.PushAsync("web", "1", new("first"));
        var revision = await RevisionAsync("first", 1);
        Assert.Empty(await PinnedAsync("first"));
        var skipped = await _client.PushAsync("web", "1", new("never rolled out"));
        var second = await _client.PushAsync("web", "1", new("second"));
        await RevisionAsync("second", 2);
        await _grpc.RemoveAsync(new() { Name = "web:1", Force = true });

        Assert.Equal([$"web@{skipped.Digest}"], (await _grpc.PruneAsync(new() { IgnoreHistory = true })).Deleted);
        Assert.Equal([$"web:1@{first.Digest}"], await PinnedAsync("first"));
        Assert.Equal([$"web:1@{second.Digest}"], await PinnedAsync("second"));
        await _servers.WriteAsync(new Delete(revision.Key));
        Assert.Equal([$"web@{first.Digest}"], (await _grpc.PruneAsync(new() { IgnoreHistory = true })).Deleted);

        async Task<IEnumerable<string>> PinnedAsync(string name) => (
                await _grpc.RevisionImagesAsync(
                    new()
                    {
                        Kind = ReplicaSet.KindName,
                        Namespace = "default",
                        Name = name,
                    }
                )
            ).Pinned.Values;
    }

    [Fact]
    public async Task A_rollback_pins_the_image_of_that_moment_and_only_where_pods_are_replaced()
    {
        var first = await _client.PushAsync("web", "1", new("first"));
        await DeployAsync("web:1", "first");
        await RevisionAsync("first", 1);
        var second = await _client.PushAsync("web", "1", new("second"));
        var pushedButNotRolledOut = _servers.Index.State.Revision;
        await DeployAsync("web:1", "second");
        var appliedButNoRevisionYet = _servers.Index.State.Revision;
        await RevisionAsync("second", 2);
        await _client.PushAsync("web", "1", new("third"));
        Assert.Equal("web:1", await RollBackAsync(appliedButNoRevisionYet));

        await DeployAsync("web:1", "third");
        await _grpc.PruneAsync(new());
        Assert.Equal($"web:1@{second.Digest}", await RollBackAsync(appliedButNoRevisionYet));
        Assert.Equal($"web:1@{first.Digest}", await RollBackAsync(pushedButNotRolledOut));
        Assert.True(await _client.HasAsync("web", first) && await _client.HasAsync("web", second));

        async Task<string?> RollBackAsync(long revision)
        {
            RollbackRequest request = new()
            {
                Kind = Deployment.KindName,
                Namespace = "default",
                Name = "web",
                To = new() { Revision = revision },
            };
            await new Cluster.ClusterClient(_servers.Channel()).RollbackAsync(request);
            return _servers
                .Index.State.All<Deployment>(Deployment.KindName)
                .Single()
                .Spec.Template.Spec.Containers[0]
                .Image;
        }
    }

    [Fact]
    public async Task A_restored_revision_runs_the_image_that_it_was_rolled_out_with()
    {
        var first = await _client.PushAsync("web", "1", new("first"));
        await DeployAsync("web:1", "first");
        var working = await RevisionAsync("first", 1);
        await _client.PushAsync("web", "1", new("second"));
        var deployment = await DeployAsync("web:1", "second");
        var stuck = await RevisionAsync("second", 2);
        RollbackRequest request = new()
        {
            Kind = Deployment.KindName,
            Namespace = "default",
            Name = "web",
            To = new() { Revision = _servers.Index.State.Revision },
        };
        await _servers.WriteAsync(new Delete(deployment.Key), new Delete(working.Key), new Delete(stuck.Key));

        await new Cluster.ClusterClient(_servers.Channel()).RollbackAsync(request);

        Assert.Equal(
            [$"web:1@{first.Digest}", "web:1"],
            _servers
                .Index.State.All<ReplicaSet>(ReplicaSet.KindName)
                .Select(set => set.Spec.Template.Spec.Containers[0].Image)
        );
    }

    [Fact]
    public async Task At_the_quota_garbage_is_collected_first_and_then_a_push_is_rejected()
    {
        static SampleImage Large(char fill) => new(new string(fill, QuotaBytes * 4 / 10));

        foreach (var fill in "abc")
            await _client.PushAsync("web", "1", Large(fill));
        await _client.PushAsync("api", "1", Large('d'));
        await _client.PushAsync("copy", "1", Large('d')); // shared blobs count once
        (await _client.PutBlobAsync("api", Content.Of("first"))).Is(Created);
        var rejected = await _client.PutBlobAsync("api", Large('e').Layer);
        Assert.Equal((413, "DENIED"), rejected.Error);
        Assert.Contains("--registry-quota", rejected.Text);
        Assert.Equal("first".Length, (await _grpc.PruneAsync(new())).FreedBytes);
        var upload = await _client.StartUploadAsync("api");
        (await _client.SendAsync("PATCH", upload, new(new byte[QuotaBytes + 1]))).Is(RequestEntityTooLarge);

        Assert.True(await _client.HasAsync("web", Large('c')));
        var stored = new DirectoryInfo(_servers[0].Directory).GetFiles("*", SearchOption.AllDirectories);
        Assert.Equal(_servers.Index.UsedBytes(), stored.Sum(file => file.Length));
    }

    [Theory]
    [InlineData("20Gi", 20L << 30)]
    [InlineData("0", 0L)]
    [InlineData("500m", null)]
    [InlineData("20GB", null)]
    [InlineData("-1", null)]
    public void A_quota_is_a_whole_number_of_bytes(string text, long? bytes) =>
        Assert.Equal(bytes, RegistryStorage.ParseQuota(text));

    Task<Resource> DeployAsync(string image, string restart) =>
        _servers.PutAsync(
            $$$"""
            {"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"web","namespace":"default","uid":"web"},"spec":{{{Spec(
                image,
                restart
            )}}}}
            """
        );

    Task<Resource> RevisionAsync(string restart, int number) =>
        _servers.PutAsync(
            $$$"""
            {"apiVersion":"apps/v1","kind":"ReplicaSet","spec":{{{Spec("web:1", restart)}}},
             "metadata":{"name":"{{{restart}}}","namespace":"default","uid":"{{{restart}}}","annotations":{"{{{RolloutAnnotations.Revision}}}":"{{{number}}}"},
              "ownerReferences":[{"apiVersion":"apps/v1","kind":"Deployment","name":"web","uid":"web","controller":true}]}}
            """
        );

    static string Spec(string image, string restart) =>
        $$$"""
            {"selector":{"matchLabels":{"app":"web"}},"template":{"spec":{"containers":[{"name":"c","image":"{{{image}}}"}]},
             "metadata":{"labels":{"app":"web"},"annotations":{"{{{RolloutAnnotations.RestartedAt}}}":"{{{restart}}}"} } } }
            """;
}
