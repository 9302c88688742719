using Grpc.Core;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.ApiServer.Previews;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;
using Orchestrator.ControlPlane.Tests.Volumes;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Policies;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Policies;
using Orchestrator.Registry;
using Orchestrator.ServerCore.Security;

namespace Orchestrator.ControlPlane.Tests.Registry;

/// <summary>What a credential for the previews of shop gets of production's images and settings.</summary>
public sealed class PreviewCredentialTests : PartialRestoreWorld
{
    const string Web = "orch.internal/shop/web",
        Own = $"orch.internal/shop/{PreviewNames.ImageFolder}/web";

    static readonly Caller Ci = new("ci", []);

    [Fact]
    public async Task It_pushes_pulls_builds_on_and_runs_only_the_images_of_previews()
    {
        var client = Servers.ClientAs(await PreviewerAsync());
        var production = await Servers.Client().PushAsync(Web, "latest", new("production"));

        var own = await client.PushAsync(Own, "preview", new("preview"));

        Assert.Equal(200, (await client.GetAsync($"{Own}/manifests/preview")).Status);
        await CreateAsync(PodOf("own", $"{Own}@{own.Digest}"), Ci);
        foreach (
            var repository in (string[])
                [Web, "orch.internal/shop/preview_builds", "orch.internal/blog/preview_builds/web", "web"]
        )
            Assert.Equal(403, (await client.SendAsync("PUT", $"{repository}/manifests/preview", own.Manifest)).Status);
        foreach (var path in (string[])["manifests/latest", $"blobs/{production.Layer.Digest}"])
            Assert.Equal(403, (await client.GetAsync($"{Web}/{path}")).Status);
        Assert.Equal(403, (await client.SendAsync("DELETE", $"{Web}/manifests/latest")).Status);
        Assert.Equal((true, false), (BuildsOn($"{Own}:preview"), BuildsOn(Web)));
        var refusal = await Assert.ThrowsAsync<RejectedException>(() => CreateAsync(PodOf("other", Web), Ci));
        Assert.Contains("is production's", refusal.Problems.Single().Message.Text);
        await CreateAsync(PodOf("other", Web), Admin);

        bool BuildsOn(string image) => Builds.BuildsService.MayPull(State, Ci, image);
    }

    [Fact]
    public void Its_builds_are_isolated_whatever_tag_and_namespace_it_names() =>
        Assert.Equal(PodEgress.Web, CopyIsolation.OfBuild(State, "shop", [(Own, "latest")]));

    [Fact]
    public async Task It_reads_the_present_settings_and_nothing_else_of_the_deploy_state()
    {
        Cluster.ClusterClient client = new(Servers.Channel(await PreviewerAsync()));
        const string Data = "'data':{'state.json':'{}'},'binaryData':{'previous.json.gz':'c2VjcmV0'}";
        await CreateAsync("v1", "ConfigMap", "shop.deploy.state", Data, "'annotations':{'applied':'c2VjcmV0'}");
        await CreateAsync("v1", "ConfigMap", "other", Data);
        GetRequest request = new()
        {
            Kind = ConfigMap.KindName,
            Namespace = "shop",
            Name = "shop.deploy.state",
        };

        var shown = (await client.GetAsync(request)).Json.ToStringUtf8();

        Assert.Contains("state.json", shown);
        Assert.DoesNotContain("c2VjcmV0", shown);
        GetRequest[] others =
        [
            new(request) { At = new() { Revision = State.Revision } },
            new(request) { Name = "other" },
            new(request) { Kind = Secret.KindName },
            new(request) { Namespace = "blog" },
        ];
        foreach (var other in others)
        {
            var denied = await Assert.ThrowsAsync<RpcException>(() => client.GetAsync(other).ResponseAsync);
            Assert.Equal(StatusCode.PermissionDenied, denied.StatusCode);
        }
    }

    [Fact]
    public async Task A_name_with_another_role_gets_no_certificate_for_previews()
    {
        await PreviewerAsync();
        AddUserRequest request = new()
        {
            Name = "ci",
            Namespace = "shop",
            Roles = { PreviewRights.Role },
        };
        Assert.Null(UserGrant.Decide(State, request, default).Warning);

        await GrantAsync("ci", "shop", "'get'", "'secrets'");

        Assert.Contains(
            "would not be limited to previews",
            Assert.Throws<ApiException>(() => UserGrant.Decide(State, request, default)).Message
        );
    }

    static Resource PodOf(string name, string image) =>
        Parse("v1", "Pod", $"shop--pr/{name}", $"'spec':{{'containers':[{{'name':'a','image':'{image}'}}]}}");

    async Task<CredentialFiles> PreviewerAsync()
    {
        await CreateAsync(
            Rbac,
            "ClusterRole",
            "/edit",
            "'rules':[{'apiGroups':[''],'verbs':['create'],'resources':['pods']}]"
        );
        await CreateAsync(
            Rbac,
            "ClusterRole",
            $"/{PreviewRights.Role}",
            "'rules':[{'apiGroups':['orchestrator'],'verbs':['edit'],'resources':['previews']}]"
        );
        await CreateAsync(ApiServer.Rbac.UserBindings.For(State, "ci", PreviewRights.Role, "shop"), Admin);
        await CreateAsync(
            ((Create)new PreviewNamespace("shop", "pr").Put(State, 60, default).Single()).Resource,
            Admin
        );
        while (ImageOwnerTask.Next(State, Servers.Clock.GetUtcNow(), $"{Guid.NewGuid()}") is [_, ..] operations)
            await Servers.WriteAsync([.. operations]);
        return Servers.Authority.Give(UserRecord.FindOrNew(State, "ci").IdentityWith([]));
    }
}
