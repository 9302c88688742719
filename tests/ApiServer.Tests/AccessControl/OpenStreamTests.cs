using Orchestrator.ApiServer.Access;
using Orchestrator.Model.Meta;
using Orchestrator.Testing.Kubernetes;
using static Orchestrator.ApiServer.Tests.AccessControl.Given;

namespace Orchestrator.ApiServer.Tests.AccessControl;

public sealed class OpenStreamTests : IAsyncLifetime
{
    const string ConfigMaps = "/api/v1/namespaces/shop/configmaps";
    const string Accounts = "/api/v1/namespaces/shop/serviceaccounts";

    TestApiServer _server = null!; // set before each test

    public async Task InitializeAsync()
    {
        _server = await ServerAsync();
        await _server.Api.CreateNamespaceAsync("shop");
        await _server.Api.BindAsync("ann", "view", "shop");
    }

    public async Task DisposeAsync() => await _server.DisposeAsync();

    [Fact]
    public async Task A_quiet_watch_ends_with_its_binding_and_that_of_another_user_goes_on()
    {
        await _server.Api.BindAsync("bob", "view", "shop");
        using var ann = await _server.Api.As("ann").WatchAsync("/api/v1/namespaces/shop/pods?watch=true");
        using var bob = await _server.Api.As("bob").WatchAsync($"{ConfigMaps}?watch=true");

        await _server.Api.SendAsync("DELETE", $"{RbacApi}/namespaces/shop/rolebindings/ann-view");

        await Assert.ThrowsAnyAsync<IOException>(ann.NextAsync);
        await _server.Api.PostAsync(ConfigMaps, Json("{'metadata':{'name':'later'}}"));
        await ReadUntilAsync(bob, "later");
    }

    [Fact]
    public async Task A_stream_ends_with_the_account_of_its_token()
    {
        await _server.Api.PostAsync(Accounts, Json("{'metadata':{'name':'robot'}}"));
        await _server.Api.BindAsync("system:serviceaccount:shop:robot", "view", "shop");
        using var anonymous = _server.ClientAs(null);
        using var watch = await anonymous
            .WithToken(await _server.Api.TokenAsync($"{Accounts}/robot"))
            .WatchAsync("/api/v1/namespaces/shop/pods?watch=true");

        await _server.Api.SendAsync("DELETE", $"{Accounts}/robot");

        await Assert.ThrowsAnyAsync<IOException>(watch.NextAsync);
    }

    [Fact]
    public async Task Only_rights_in_the_whole_cluster_reach_into_a_later_namespace_of_the_same_name()
    {
        await _server.Api.BindAsync("auditor", "view");
        var state = _server.Store.Current;
        var shop = state.Find(new(Namespace.KindName, "", "shop"))!;
        var later = state.With(shop with { Metadata = shop.Metadata with { Uid = "later" } });

        Assert.Equal((true, false), Holds("ann"));
        Assert.Equal((true, true), Holds("auditor"));

        (bool, bool) Holds(string user)
        {
            HeldAccess held = new(null);
            Authorization.Require(state, new(user, []) { Held = held }, new("watch", "", "configmaps", "shop"));
            return (held.Holds(state), held.Holds(later));
        }
    }

    static async Task ReadUntilAsync(ApiWatch watch, string name)
    {
        while ((await watch.NextAsync()) is var (type, found) && found.At("metadata.name") != name)
            Assert.Equal("ADDED", type);
    }
}
