using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Admission;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Contracts.Security;
using Orchestrator.ControlPlane.Tests.Volumes;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Registry;
using Orchestrator.ServerCore.Security;
using static System.Net.HttpStatusCode;

namespace Orchestrator.ControlPlane.Tests.Registry;

/// <summary>Who may list, pull, run and build on the images below orch.internal/shop.</summary>
public sealed class ImageOwnershipTests : PartialRestoreWorld
{
    const string Web = "orch.internal/shop/web";

    [Fact]
    public async Task Another_namespace_runs_and_mounts_them_under_no_name_until_it_has_a_grant()
    {
        var image = await PushedAsync();
        var server = new Uri(Servers[0].Info.Api).Authority;
        string[] names =
        [
            $"{Web}:1",
            $"{Web}@{image.Digest}",
            $"{Web}:only-on-a-node",
            "ORCH.internal/shop/web:1",
            $"docker.io/{Web}:1",
            $"{server}/{Web}:1",
            $"10.9.9.9:6440/{Web}:1",
        ];
        foreach (var name in names)
        {
            Assert.Equal((true, false), (await RunsAsync("shop", name), await RunsAsync("blog", name)));
            Assert.False(await RunsAsync("blog", "a", $"'volumes':[{{'name':'v','image':{{'reference':'{name}'}}}}],"));
            Assert.False(await RunsAsync("blog", "a", $"'initContainers':[{{'name':'i','image':'{name}'}}],"));
        }

        await GrantImagesAsync("blog", "shop/web", Admin);

        Assert.True(await RunsAsync("blog", $"{Web}:1"));
        Assert.False(await RunsAsync("blog", "orch.internal/shop/worker:1"));
    }

    [Fact]
    public async Task A_grant_needs_a_right_in_the_whole_cluster_and_ends_with_its_namespace()
    {
        await PushedAsync();
        var owner = await GrantAsync("owner", "blog", "'*'", "'*'");
        await Assert.ThrowsAsync<RejectedException>(() => GrantImagesAsync("blog", "shop", owner));
        await Assert.ThrowsAsync<RejectedException>(() => GrantImagesAsync("blog", "shpo", Admin));
        await GrantImagesAsync("blog", "shop", Admin);

        await RecreateShopAsync();
        await Servers.Client().PushAsync(Web, "2", new("later"));

        Assert.Equal((true, false), (await RunsAsync("blog", $"{Web}:1"), await RunsAsync("blog", $"{Web}:2")));
    }

    [Fact]
    public async Task The_credential_of_another_application_reads_only_shared_images()
    {
        var image = await PushedAsync();
        await Servers.Client().PushAsync("base", "1", new("base"));
        var (blog, shop) = (await DeployerAsync("blog"), await DeployerAsync("shop"));

        Assert.Equal(["base:1"], await ListAsync(blog));
        Assert.Equal(["base:1", $"{Web}:1"], await ListAsync(shop));
        Assert.DoesNotContain(Web, (await Servers.ClientAs(blog).GetAsync("_catalog")).Text, StringComparison.Ordinal);
        foreach (var path in (string[])["manifests/1", $"blobs/{image.Layer.Digest}", "tags/list"])
        {
            (await Servers.ClientAs(blog).GetAsync($"{Web}/{path}")).Is(Forbidden);
            (await Servers.ClientAs(shop).GetAsync($"{Web}/{path}")).Is(OK);
        }

        (
            await Servers
                .ClientAs(blog)
                .SendAsync("POST", $"orch.internal/blog/a/blobs/uploads/?mount={image.Layer.Digest}")
        ).Is(Accepted);
        await Assert.ThrowsAsync<RpcException>(async () =>
            await Servers.Grpc(blog).GetAsync(new() { Name = $"{Web}:1" })
        );
        Assert.Equal((true, false), (BuildsOn("shop", $"{Web}:1"), BuildsOn("blog", $"{Web}:1")));
        Assert.False(BuildsOn("blog", "orch.internal/shop/only-on-a-node"));

        await GrantImagesAsync("blog", "shop", Admin);
        Assert.True(await Servers.ClientAs(blog).HasAsync(Web, image));
    }

    [Fact]
    public async Task A_later_namespace_of_the_same_name_gets_only_what_it_pushes()
    {
        var old = await PushedAsync();
        var cache = Builds.BuildsService.CacheOwner(State, new("shop-ci", []), Web);
        await RecreateShopAsync();
        var user = await DeployerAsync("shop");
        var client = Servers.ClientAs(user);
        var own = await client.PushAsync(Web, "2", new("own"));

        Assert.Equal([$"{Web}:2"], await ListAsync(user));
        Assert.True(await client.HasAsync(Web, own));
        foreach (var path in (string[])["manifests/1", $"manifests/{old.Digest}", $"blobs/{old.Layer.Digest}"])
            (await client.GetAsync($"{Web}/{path}")).Is(System.Net.HttpStatusCode.NotFound);
        foreach (var naming in (Content[])[old.Manifest, Content.Index(old.Manifest)])
            (await client.SendAsync("PUT", $"{Web}/manifests/3", naming)).Is(BadRequest);
        foreach (var name in (string[])[$"{Web}:1", $"{Web}@{old.Digest}", $"{Web}:only-on-a-node"])
            Assert.Equal((false, false), (await RunsAsync("shop", name), BuildsOn("shop", name)));
        Assert.True(await RunsAsync("shop", $"{Web}:2"));
        Assert.NotEqual(cache, Builds.BuildsService.CacheOwner(State, new("shop-ci", []), Web));

        await client.PushAsync(Web, "3", old);
        Assert.True(await RunsAsync("shop", $"{Web}:3"));
    }

    [Fact]
    public async Task A_preview_runs_the_images_of_its_application()
    {
        await PushedAsync();
        await CreateAsync(
            "v1",
            "Namespace",
            "/shop--pr-1",
            metadata: $"'labels':{{'{PreviewNames.ParentLabel}':'shop'}}"
        );
        await CreateAsync("v1", "Namespace", "/shop--other");

        Assert.Equal(
            (true, false),
            (await RunsAsync("shop--pr-1", $"{Web}:1"), await RunsAsync("shop--other", $"{Web}:1"))
        );
    }

    [Fact]
    public async Task An_image_that_is_pushed_before_its_namespace_exists_goes_to_the_next_one()
    {
        await DeleteShopAsync();
        await PushedAsync();
        await CreateAsync("v1", "Namespace", "/shop");
        Assert.True(await RunsAsync("shop", $"{Web}:1"));

        await SettleAsync();
        await RecreateShopAsync();
        Assert.False(await RunsAsync("shop", $"{Web}:1"));

        // As `compose down` and `up`, whose cached build is the same image.
        await DeleteShopAsync();
        Assert.True((await Servers.Grpc().GetAsync(new() { Name = $"{Web}:1" })).OfEarlierNamespace);
        await Servers.Client().PushAsync(Web, "1", new("shop"));
        Assert.False((await Servers.Grpc().GetAsync(new() { Name = $"{Web}:1" })).OfEarlierNamespace);
        await CreateAsync("v1", "Namespace", "/shop");
        Assert.True(await RunsAsync("shop", $"{Web}:1"));
    }

    [Theory]
    [InlineData("shop")]
    [InlineData("copy")]
    public async Task A_restored_namespace_runs_the_images_that_it_had(string target)
    {
        await PushedAsync();
        await CreateAsync(
            "apps/v1",
            "Deployment",
            "web",
            Workload().Replace("web:1", $"{Web}:1", StringComparison.Ordinal)
        );
        var backup = BackUp();
        await DeleteShopAsync();

        await RestoreAsync(backup, new() { TargetNamespace = target });

        Assert.True(await RunsAsync(target, $"{Web}:1"));
    }

    [Fact]
    public async Task A_rollback_brings_a_deleted_namespace_its_images_and_no_withdrawn_grant()
    {
        await PushedAsync();
        await GrantImagesAsync("blog", "shop", Admin);
        var then = State.Revision;
        await GrantImagesAsync("blog", "", Admin);
        await DeleteShopAsync();

        Contracts.Cluster.ClusterClient cluster = new(Servers.Channel());
        foreach (var name in (string[])["shop", "blog", "shop"])
            await cluster.RollbackAsync(
                new()
                {
                    Namespace = name,
                    To = new() { Revision = then },
                    RequestId = $"{Guid.NewGuid():N}",
                }
            );

        Assert.Equal((true, false), (await RunsAsync("shop", $"{Web}:1"), await RunsAsync("blog", $"{Web}:1")));
    }

    [Fact]
    public async Task The_upgrade_grants_what_workloads_already_use_and_no_more()
    {
        await CreateAsync("v1", "Namespace", "/blog");
        foreach (var repository in (string[])[Web, "orch.internal/shop/worker", "orch.internal/gone/web"])
            await Servers.Client().PushAsync(repository, "1", new(repository));
        RegistryTransaction released = new(State, Servers.Clock.GetUtcNow(), "released");
        foreach (var manifest in Servers.Index.Manifests())
            released.Put(manifest with { Owners = null });
        await Servers.WriteAsync([.. released.Operations()]);
        string[] used = [$"{Web}:1", "orch.internal/gone/web:1", "orch.internal/gone/only-on-a-node"];
        foreach (var (i, name) in used.Index())
            await CreateAsync(
                "apps/v1",
                "Deployment",
                $"blog/d{i}",
                Workload().Replace("web:1", name, StringComparison.Ordinal)
            );

        await SettleAsync();
        await CreateAsync("v1", "Namespace", "/gone");

        foreach (var name in used)
            Assert.True(await RunsAsync("blog", name));
        Assert.True(await RunsAsync("shop", "orch.internal/shop/worker:1"));
        Assert.False(await RunsAsync("blog", "orch.internal/shop/worker:1"));
        Assert.False(await RunsAsync("gone", "orch.internal/gone/web:1"));
    }

    [Fact]
    public async Task The_leader_migrates_by_itself_and_then_claims_images_for_new_namespaces()
    {
        await Servers.Client().PushAsync("orch.internal/blog/web", "1", new("blog"));
        await CreateAsync(
            "apps/v1",
            "Deployment",
            "d",
            Workload().Replace("web:1", "orch.internal/gone/web:1", StringComparison.Ordinal)
        );
        await Servers.WriteAsync(new ClaimLeadership("s0"));
        using CancellationTokenSource stop = new();
        var running = ActivatorUtilities
            .CreateInstance<ImageOwnerTask>(Servers[0].App.Services)
            .RunAsync(new() { LeaderEpoch = State.LeaderEpoch }, stop.Token);

        await Testing.Eventually.HoldsAsync(() => ImageOwnership.IsEnforced(State), "the migration");
        var blog = await CreateAsync("v1", "Namespace", "/blog");
        await Testing.Eventually.HoldsAsync(
            () => Servers.Index.OwnersOfName("blog").Contains(blog.Metadata.Uid),
            "the claim"
        );

        Assert.True(await RunsAsync("shop", "orch.internal/gone/web:1"));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    async Task<SampleImage> PushedAsync()
    {
        await CreateAsync("v1", "Namespace", "/blog");
        await SettleAsync();
        return await Servers.Client().PushAsync(Web, "1", new("shop"));
    }

    async Task SettleAsync()
    {
        while (ImageOwnerTask.Next(State, Servers.Clock.GetUtcNow(), $"{Guid.NewGuid()}") is [_, ..] operations)
            await Servers.WriteAsync([.. operations]);
    }

    async Task RecreateShopAsync()
    {
        await DeleteShopAsync();
        await CreateAsync("v1", "Namespace", "/shop");
        await SettleAsync();
    }

    /// <summary>A user's pod and a controller's get the same verdict.</summary>
    async Task<bool> RunsAsync(string @namespace, string image, string spec = "")
    {
        var pod = (Pod)Parse(
            "v1",
            "Pod",
            $"{@namespace}/a",
            $"'spec':{{{spec}'containers':[{{'name':'a','image':'{image}'}}]}}"
        );
        var refusal = new ImageAdmission().RejectControllerPod(State, pod);
        WriteRequest request = new(Admin, Origin.Orch, draft => draft.Add(new Create(pod))) { DryRun = true };
        var failure = await Xunit.Record.ExceptionAsync(() =>
            Servers[0].Get<RequestPipeline>().WriteAsync(request, default)
        );
        Assert.Equal(refusal, (failure as RejectedException)?.Problems.Single().Message.Text ?? failure?.Message);
        return refusal is null;
    }

    bool BuildsOn(string application, string image) =>
        Builds.BuildsService.MayPull(State, new($"{application}-ci", []), image);

    async Task GrantImagesAsync(string @namespace, string from, Caller caller)
    {
        var home = ImageOwnership.NamespaceNamed(State, @namespace)!; // the tests create it
        var annotations = new Dictionary<string, string> { [ImageGrant.Annotation] = from };
        Update update = new(home with { Metadata = home.Metadata with { Annotations = annotations } });
        await Servers[0]
            .Get<RequestPipeline>()
            .WriteAsync(new(caller, Origin.Orch, draft => draft.Add(update)), default);
    }

    /// <summary>With the rights to images that <c>orch user add --app</c> gives.</summary>
    async Task<CredentialFiles> DeployerAsync(string application)
    {
        const string Puller = "orchestrator:image-puller";
        var user = $"{application}-ci";
        await GrantAsync(user, application, "'create','get'", "'images'");
        if (State.Find(new("ClusterRole.rbac.authorization.k8s.io", "", Puller)) is null)
            await CreateAsync(
                Rbac,
                "ClusterRole",
                $"/{Puller}",
                "'rules':[{'apiGroups':['orchestrator'],'verbs':['get','list'],'resources':['images']}]"
            );
        await CreateAsync(
            Rbac,
            "ClusterRoleBinding",
            $"/{user}",
            $"'roleRef':{{'kind':'ClusterRole','name':'{Puller}'}},'subjects':[{{'kind':'User','name':'{user}'}}]"
        );
        return Servers.Authority.Give(UserRecord.FindOrNew(State, user).IdentityWith([]));
    }

    async Task<IEnumerable<string>> ListAsync(CredentialFiles user) =>
        (await Servers.Grpc(user).ListAsync(new() { IncludeUntagged = true })).Images.Select(each => each.Name);
}
