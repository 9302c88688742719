using Orchestrator.Testing.Kubernetes;
using static Orchestrator.ApiServer.Tests.Samples;

namespace Orchestrator.ApiServer.Tests;

public sealed class WatchTests
{
    [Fact]
    public async Task A_watch_resumed_inside_a_transaction_loses_and_repeats_nothing()
    {
        await using var server = await TestApiServer.StartAsync();
        var version = (await server.Api.GetAsync(ConfigMaps)).At("metadata.resourceVersion");
        await server.OrchApplyAsync(ConfigMap("a"), Deployment("other"), ConfigMap("b"), ConfigMap("c"));
        await server.Api.SendAsync("DELETE", ConfigMaps);
        await server.Api.PostAsync(ConfigMaps, ConfigMap("d"));

        List<string> seen = [];
        while (seen.Count < 7)
        {
            using var watch = await server.Api.WatchAsync($"{ConfigMaps}?watch=true&resourceVersion={version}");
            var (type, resource) = await watch.NextAsync();
            seen.Add($"{type} {resource.At("metadata.name")}");
            version = resource.At("metadata.resourceVersion");
        }

        Assert.Equal(["ADDED a", "ADDED b", "ADDED c", "DELETED a", "DELETED b", "DELETED c", "ADDED d"], seen);
    }

    [Fact]
    public async Task Get_and_watch_show_one_version_of_an_object_of_a_transaction()
    {
        await using var server = await TestApiServer.StartAsync();
        using var watch = await server.Api.WatchAsync($"{ConfigMaps}?watch=true&fieldSelector=metadata.name=b");
        await server.OrchApplyAsync(ConfigMap("a"), ConfigMap("b"));

        var (_, watched) = await watch.NextAsync();
        Assert.Equal(watched.ToJsonString(), (await server.Api.GetAsync($"{ConfigMaps}/b")).ToJsonString());
        Assert.NotEqual(
            watched.At("metadata.resourceVersion"),
            (await server.Api.GetAsync($"{ConfigMaps}/a")).At("metadata.resourceVersion")
        );
    }

    [Fact]
    public async Task Initial_events_end_with_a_bookmark_and_changes_follow()
    {
        await using var server = await TestApiServer.StartAsync();
        await server.Api.PostAsync(ConfigMaps, ConfigMap("a", metadata: ""","labels":{"tier":"db"}"""));
        using var watch = await server.Api.WatchAsync(
            $"{ConfigMaps}?watch=1&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true&labelSelector=tier=db"
        );
        await server.Api.PatchAsync($"{ConfigMaps}/a", """{"metadata":{"labels":{"tier":"web"}}}""");

        Assert.Equal("ADDED", (await watch.NextAsync()).Type);
        var (type, bookmark) = await watch.NextAsync();
        Assert.Equal(
            ("BOOKMARK", "true"),
            (type, $"{bookmark["metadata"]?["annotations"]?["k8s.io/initial-events-end"]}")
        );
        Assert.Equal("DELETED", (await watch.NextAsync()).Type);
    }

    [Fact]
    public async Task What_is_no_longer_kept_is_gone_for_watches_and_for_pages()
    {
        await using var server = await TestApiServer.StartAsync(historyRevisions: 16);
        await server.OrchApplyAsync(ConfigMap("a"), ConfigMap("b"));
        var page = await server.Api.GetAsync($"{ConfigMaps}?limit=1");
        for (var i = 0; i < 100; i++)
            await server.OrchApplyAsync(ConfigMap("a", $"{i}"));

        using var watch = await server.Api.WatchAsync(
            $"{ConfigMaps}?watch=true&resourceVersion={page.At("metadata.resourceVersion")}"
        );
        var (type, status) = await watch.NextAsync();
        Assert.Equal(("ERROR", "410", "Expired"), (type, status.At("code"), status.At("reason")));
        Assert.Equal("", (await watch.NextAsync()).Type);

        var expired = await server.Api.SendAsync(
            "GET",
            $"{ConfigMaps}?limit=1&continue={page.At("metadata.continue")}"
        );
        Assert.Equal((410, "Expired"), expired.Failure);
        var rest = await server.Api.GetAsync($"{ConfigMaps}?limit=1&continue={expired.Body.At("metadata.continue")}");
        Assert.Equal("b", rest.At("items.0.metadata.name"));
    }

    [Fact]
    public async Task All_pages_of_a_list_are_of_one_revision()
    {
        await using var server = await TestApiServer.StartAsync();
        await server.OrchApplyAsync(ConfigMap("a"), ConfigMap("b"), ConfigMap("c"));
        var first = await server.Api.GetAsync($"{ConfigMaps}?limit=2");
        await server.OrchApplyAsync(ConfigMap("c", "changed"), ConfigMap("d"));

        var second = await server.Api.GetAsync($"{ConfigMaps}?limit=2&continue={first.At("metadata.continue")}");
        Assert.Equal("1", first.At("metadata.remainingItemCount"));
        Assert.Equal(first.At("metadata.resourceVersion"), second.At("metadata.resourceVersion"));
        Assert.Equal(
            ("1", null, null),
            (second.At("items.0.data.key"), second.At("items.1"), second.At("metadata.continue"))
        );
    }
}
