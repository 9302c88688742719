using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Authentication;
using Orchestrator.Model.Pods;
using Orchestrator.Testing;
using Orchestrator.Testing.Kubernetes;
using static Orchestrator.ApiServer.Tests.AccessControl.Given;

namespace Orchestrator.ApiServer.Tests.AccessControl;

public sealed class ServiceAccountTests
{
    const string Core = "/api/v1/namespaces/default",
        Robot = $"{Core}/serviceaccounts/robot";

    [Fact]
    public async Task A_pod_gets_the_token_and_the_pull_secrets_of_its_account()
    {
        await using var server = await ServerAsync();
        Assert.Equal(
            403,
            (await server.Api.SendAsync("POST", $"{Core}/pods", Pod("a", "'serviceAccountName':'robot',"))).Code
        );
        await server.Api.PostAsync(
            $"{Core}/serviceaccounts",
            Json(
                "{'metadata':{'name':'robot'},'automountServiceAccountToken':false,'imagePullSecrets':[{'name':'pull'}]}"
            )
        );

        var without = await server.Api.PostAsync($"{Core}/pods", Pod("a", "'serviceAccountName':'robot',"));
        Assert.Equal(("pull", null), (without.At("spec.imagePullSecrets.0.name"), without.At("spec.volumes")));
        var with = await server.Api.SendAsync(
            "POST",
            $"{Core}/pods",
            Pod("b", "'serviceAccount':'robot','automountServiceAccountToken':true,")
        );
        Assert.Equal(
            "/var/run/secrets/kubernetes.io/serviceaccount",
            with.Body.At("spec.containers.0.volumeMounts.0.mountPath")
        );
        Assert.Empty(with.Warnings);
        Assert.Equal(
            422,
            (
                await server.Api.SendAsync(
                    "PATCH",
                    $"{Core}/pods/b",
                    Json("{'spec':{'serviceAccountName':'default'}}"),
                    ApiClient.MergePatch
                )
            ).Code
        );
        (
            await server.Api.SendAsync(
                "PUT",
                $"{Core}/pods/b",
                with.Text.Replace("\"name\":\"b\"", "\"name\":\"b\",\"labels\":{\"a\":\"b\"}", StringComparison.Ordinal)
            )
        ).Succeeded();
    }

    [Theory]
    [InlineData("", "", 1, 0)]
    [InlineData("'volumes':[{'name':'v','emptyDir':{}}],", ",'volumeMounts':[{'name':'v','mountPath':'/data'}]", 1, 0)]
    [InlineData(
        "'volumes':[{'name':'v','secret':{'secretName':'s'}}],",
        ",'volumeMounts':[{'name':'v','mountPath':'/run/secrets'}]",
        0,
        0
    )]
    [InlineData("'volumes':[{'name':'v','emptyDir':{}}],", ",'volumeMounts':[{'name':'v','mountPath':'/run'}]", 1, 0)]
    public async Task A_pod_gets_a_token_where_one_can_be_mounted_and_is_applied_again(
        string spec,
        string container,
        int tokens,
        int warnings
    )
    {
        await using var server = await ServerAsync();
        var first = await server.OrchApplyAsync(Pod("p", spec, container));
        Assert.Equal(
            (tokens, warnings),
            (Assert.IsType<Pod>(first.Stored[0]).Spec.Tokens().Count(), first.Decision.Steps[0].Warnings.Count)
        );
        Assert.Empty((await server.OrchApplyAsync(Pod("p", spec, container))).Decision.Operations);
    }

    [Fact]
    public async Task A_token_ends_with_its_pod_its_account_its_time_and_its_key()
    {
        await using var server = await ServerAsync();
        var api = server.Api;
        await CreateAsync();
        var (bound, free) = (
            await api.TokenAsync(Robot, "{'boundObjectRef':{'kind':'Pod','name':'p'}}"),
            await api.TokenAsync(Robot)
        );
        Assert.Equal((201, 201), (await CodeAsync(bound), await CodeAsync(free)));
        await api.SendAsync("DELETE", $"{Core}/pods/p");
        Assert.Equal((401, 201), (await CodeAsync(bound), await CodeAsync(free)));
        await api.SendAsync("DELETE", Robot);
        await CreateAsync();
        Assert.Equal((401, 401), (await CodeAsync(bound), await CodeAsync(free)));

        var account = server.Store.Current.Find(new(PodIdentity.AccountKind, "default", "robot"))!; // created above
        Assert.Equal(
            401,
            await CodeAsync(
                server
                    .Services.GetRequiredService<ServiceAccountTokens>()
                    .Issue(account, [], TimeSpan.FromMinutes(-2), null)
            )
        );
        var (trust, token) = (
            (TestTrust)server.Services.GetRequiredService<IClusterTrust>(),
            await api.TokenAsync(Robot)
        );
        Assert.Equal(401, await CodeAsync($"eyJhbGciOiJub25lIn0.{token.Split('.')[1]}.")); // alg: none
        trust.TokenKeys = [.. trust.TokenKeys, TestTrust.NewKey()];
        Assert.Equal(201, await CodeAsync(token));
        trust.TokenKeys = [trust.TokenKeys[1]];
        Assert.Equal(401, await CodeAsync(token));

        async Task<int> CodeAsync(string bearer) => (await api.WithToken(bearer).WhoAmIAsync()).Code;

        async Task CreateAsync()
        {
            await api.PostAsync($"{Core}/serviceaccounts", Json("{'metadata':{'name':'robot'}}"));
            await api.PostAsync($"{Core}/pods", Pod("p", "'serviceAccountName':'robot',"));
        }
    }

    [Fact]
    public async Task A_token_secret_is_filled_and_its_token_ends_with_it()
    {
        await using var server = await ServerAsync();
        const string Asking =
            "'annotations':{'kubernetes.io/service-account.name':'default'}},'type':'kubernetes.io/service-account-token'";
        await server.Api.PostAsync(
            $"{Core}/secrets",
            Json($"{{'metadata':{{'name':'own',{Asking},'data':{{'token':'b3du'}}}}")
        );
        await server.Api.PostAsync($"{Core}/secrets", Json($"{{'metadata':{{'name':'t',{Asking}}}"));
        var token = await Eventually.GetAsync(
            async () => (await server.Api.GetAsync($"{Core}/secrets/t")).At("data.token"),
            "the token"
        );
        var client = server.Api.WithToken(Encoding.ASCII.GetString(Convert.FromBase64String(token)));
        Assert.Equal(
            "system:serviceaccount:default:default",
            (await client.WhoAmIAsync()).Body.At("status.userInfo.username")
        );
        Assert.Equal("EC", (await client.GetAsync("/openid/v1/jwks")).At("keys.0.kty"));
        Assert.Equal("b3du", (await server.Api.GetAsync($"{Core}/secrets/own")).At("data.token"));
        await server.Api.SendAsync("DELETE", $"{Core}/secrets/t");
        Assert.Equal(401, (await client.WhoAmIAsync()).Code);
    }

    [Theory]
    [InlineData("'path':'../token'", 1)]
    [InlineData("'path':'token','expirationSeconds':599", 1)]
    [InlineData("'path':'token'", 33)]
    public async Task Invalid_token_projections_are_rejected(string projection, int count)
    {
        await using var server = await TestApiServer.StartAsync();
        var sources = string.Join(',', Enumerable.Repeat($"{{'serviceAccountToken':{{{projection}}}}}", count));
        var pod = Pod("p", $"'volumes':[{{'name':'v','projected':{{'sources':[{sources}]}}}}],");
        Assert.Equal((422, "Invalid"), (await server.Api.SendAsync("POST", $"{Core}/pods", pod)).Failure);
    }

    static string Pod(string name, string spec, string container = "") =>
        Json(
            $"{{'apiVersion':'v1','kind':'Pod','metadata':{{'name':'{name}'}},'spec':{{{spec}'containers':[{{'name':'c','image':'i'{container}}}]}}}}"
        );
}
