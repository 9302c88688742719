using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Garbage;
using Orchestrator.Testing;
using Orchestrator.Testing.Kubernetes;
using static Orchestrator.ApiServer.Tests.AccessControl.Given;

namespace Orchestrator.ApiServer.Tests.AccessControl;

/// <summary>An old resourceVersion shows nothing of a deleted namespace to the users of a later one of its name.</summary>
public sealed class EarlierTenantTests
{
    const string Secrets = "/api/v1/namespaces/shop/secrets";

    [Fact]
    public async Task Lists_and_watches_from_the_past_leave_out_its_objects()
    {
        await using var server = await ServerAsync();
        var empty = (await server.Api.CreateNamespaceAsync("shop")).At("metadata.resourceVersion");
        var filled = (await server.Api.PostAsync(Secrets, Secret("old"))).At("metadata.resourceVersion");
        var nextSecond = DateTimeOffset.UtcNow.AddSeconds(1); // creation timestamps have whole seconds
        await server.WriteAsync(new Delete(new ResourceKey(Namespace.KindName, "", "shop")));
        NamespaceContent collector = new("shop");
        while (collector.Reconcile(server.Store.Current, nextSecond, default) is { IsEmpty: false } plan)
            await server.WriteAsync([.. plan.Operations]);
        await Eventually.HoldsAsync(() => DateTimeOffset.UtcNow > nextSecond, "the next second");
        await server.Api.CreateNamespaceAsync("shop");
        await server.Api.BindAsync("later", "admin", "shop");
        await server.Api.PostAsync(Secrets, Secret("new"));

        Assert.Equal((0, "new"), await SeenAsync(server.Api.As("later")));
        Assert.Equal((1, "old"), await SeenAsync(server.Api));

        async Task<(int? Listed, string? FirstWatched)> SeenAsync(ApiClient client)
        {
            var list = await client.GetAsync($"{Secrets}?resourceVersion={filled}&resourceVersionMatch=Exact");
            using var watch = await client.WatchAsync($"{Secrets}?watch=1&resourceVersion={empty}");
            return (list["items"]?.AsArray().Count, (await watch.NextAsync()).Object.At("metadata.name"));
        }
    }

    static string Secret(string name) => Json($"{{'metadata':{{'name':'{name}'}},'stringData':{{'a':'b'}}}}");
}
