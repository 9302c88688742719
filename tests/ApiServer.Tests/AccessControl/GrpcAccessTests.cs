using Google.Protobuf;
using Grpc.Core;
using Orchestrator.ApiServer.Access;
using Orchestrator.Contracts;
using Orchestrator.Testing;
using static Orchestrator.ApiServer.Tests.AccessControl.Given;

namespace Orchestrator.ApiServer.Tests.AccessControl;

/// <summary>The calls of orch show and do nothing that their caller could not get or do directly.</summary>
public sealed class GrpcAccessTests
{
    const string Shop = "/api/v1/namespaces/shop";
    static readonly string Secret = Json(
        "{'apiVersion':'v1','kind':'Secret','metadata':{'name':'s','namespace':'shop'},'stringData':{'k':'v'}}"
    );

    [Fact]
    public async Task History_and_diff_have_only_what_the_caller_may_read_and_name_the_real_author()
    {
        await using var server = await ShopAsync();
        var start = new Moment { Revision = server.Store.Current.Revision };
        await server.Api.As("editor").PostAsync($"{Shop}/configmaps", Samples.ConfigMap("seen"));
        await server.Api.PostAsync(Samples.ConfigMaps, Samples.ConfigMap("elsewhere"));
        await server.OrchApplyAsync(Secret);

        var history = await server.Grpc.History(
            new()
            {
                Namespace = "shop",
                From = start,
                AnyKind = true,
            },
            By("viewer")
        );
        Assert.Equal([("seen", "admin as editor")], history.Entries.Select(each => (each.After.Name, each.Author)));
        var diff = new DiffRequest { Namespace = "shop", From = start };
        Assert.Equal(["seen"], (await server.Grpc.Diff(diff, By("viewer"))).Objects.Select(each => each.After.Name));
        Assert.Equal(
            ["seen", "s"],
            (await server.Grpc.Diff(diff, By("editor"))).Objects.Select(each => each.After.Name)
        );
        await DeniedAsync(server.Grpc.History(new() { Namespace = "shop", Kind = "Secret" }, By("viewer")));
        await DeniedAsync(server.Grpc.History(new(), By("editor")));
    }

    [Fact]
    public async Task A_rollback_needs_the_right_to_each_of_its_changes()
    {
        await using var server = await ShopAsync();
        await server.Api.BindAsync("owner", "admin", "shop");
        await server.Api.BindAsync("former", "cluster-admin", "shop");
        var back = new RollbackRequest
        {
            Namespace = "shop",
            To = new() { Revision = server.Store.Current.Revision },
        };
        await server.OrchApplyAsync(Secret);
        await DeniedAsync(server.Grpc.Rollback(back, By("viewer")));
        Assert.Single((await server.Grpc.Rollback(back, By("editor"))).Objects);

        await server.Api.SendAsync("DELETE", $"{RbacApi}/namespaces/shop/rolebindings/former-cluster-admin");
        Assert.Empty((await server.Grpc.Rollback(back, By("editor"))).Objects);
        RollbackRequest named = new(back)
        {
            Kind = "RoleBinding.rbac.authorization.k8s.io",
            Name = "former-cluster-admin",
        };
        Assert.Contains("not currently held", await DeniedAsync(server.Grpc.Rollback(named, By("owner"))));

        await server.Api.BindAsync("later", "view", "shop");
        Assert.Contains("cannot read", await DeniedAsync(server.Grpc.Rollback(back, By("editor"))));
    }

    [Fact]
    public async Task A_denied_write_does_not_tell_whether_the_object_exists()
    {
        await using var server = await ShopAsync();
        var before = await TryAllAsync();
        await server.OrchApplyAsync(Secret);
        Assert.Equal(before, await TryAllAsync());

        async Task<string[]> TryAllAsync() =>
            [
                await DeniedAsync(
                    server.Grpc.Apply(
                        new() { Objects = { ByteString.CopyFromUtf8(Secret) }, DryRun = true },
                        By("viewer")
                    )
                ),
                await DeniedAsync(
                    server.Grpc.Transact(
                        new() { Operations = { new TransactOperation { Put = ByteString.CopyFromUtf8(Secret) } } },
                        By("viewer")
                    )
                ),
                await DeniedAsync(
                    server.Grpc.Transact(
                        new()
                        {
                            Compare =
                            {
                                new Comparison
                                {
                                    Kind = "Secret",
                                    Namespace = "shop",
                                    Name = "s",
                                },
                            },
                        },
                        By("viewer")
                    )
                ),
                await DeniedAsync(
                    server.Grpc.Delete(
                        new()
                        {
                            Kind = "Secret",
                            Namespace = "shop",
                            Name = "s",
                        },
                        By("viewer")
                    )
                ),
            ];
    }

    [Fact]
    public async Task A_role_in_a_namespace_reaches_nothing_at_the_cluster_scope()
    {
        await using var server = await ShopAsync();
        await server.Api.BindAsync("owner", "cluster-admin", "shop");
        foreach (var kind in (string[])["Node", "Namespace", "ClusterRole"])
            await DeniedAsync(server.Grpc.List(new() { Kind = kind, Namespace = "shop" }, By("owner")));
        await server.Api.GrantAsync("logs", "{'verbs':['list'],'apiGroups':[''],'resources':['pods/status']}", "shop");
        Assert.Equal(404, (await server.Api.As("logs").SendAsync("GET", $"{Shop}/pods//status")).Code);
    }

    [Fact]
    public async Task The_past_of_a_deleted_namespace_is_hidden_from_the_next_one_of_its_name()
    {
        await using var server = await ShopAsync();
        var old = new Model.Configuration.Secret
        {
            Metadata = new()
            {
                Name = "s",
                Namespace = "shop",
                Uid = "u",
            },
        };
        await server.Store.WriteAsync(
            new("earlier", DateTimeOffset.UtcNow.AddHours(-1), "test") { Operations = [new Model.State.Create(old)] }
        );
        var then = new Moment { Revision = server.Store.Current.Revision };
        await server.WriteAsync(new Model.State.Delete(old.Key));

        var list = new ListRequest
        {
            Kind = "Secret",
            Namespace = "shop",
            At = then,
        };
        Assert.Single((await server.Grpc.List(list, new DirectCall())).Resources);
        Assert.Empty((await server.Grpc.List(list, By("editor"))).Resources);
        Assert.Empty((await server.Grpc.History(new() { Kind = "Secret", Namespace = "shop" }, By("editor"))).Entries);
        var get = server.Grpc.Get(
            new()
            {
                Kind = "Secret",
                Namespace = "shop",
                Name = "s",
                At = then,
            },
            By("editor")
        );
        Assert.Equal(StatusCode.NotFound, (await Assert.ThrowsAsync<RpcException>(() => get)).StatusCode);
    }

    static async Task<TestApiServer> ShopAsync()
    {
        var server = await ServerAsync();
        await server.Api.CreateNamespaceAsync("shop");
        await Eventually.HoldsAsync(
            async () => (await server.Api.SendAsync("GET", $"{Shop}/serviceaccounts/default")).Code == 200,
            "the default account"
        );
        await server.Api.BindAsync("viewer", "view", "shop");
        await server.Api.BindAsync("editor", "edit", "shop");
        return server;
    }

    static DirectCall By(string user)
    {
        var call = new DirectCall();
        call.GetHttpContext().Items[typeof(Caller)] = new Caller(user, [Caller.Authenticated]);
        return call;
    }

    static async Task<string> DeniedAsync(Task call)
    {
        var denied = await Assert.ThrowsAsync<RpcException>(() => call);
        Assert.Equal(StatusCode.PermissionDenied, denied.StatusCode);
        return denied.Status.Detail;
    }
}
