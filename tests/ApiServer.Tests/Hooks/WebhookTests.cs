using System.Text.Json;
using System.Text.Json.Nodes;
using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.ApiServer.Webhooks;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Testing;
using Orchestrator.Testing.Kubernetes;
using static Orchestrator.ApiServer.Tests.Hooks.Registrations;

namespace Orchestrator.ApiServer.Tests.Hooks;

/// <summary>What the real API server can't be asked: gRPC, calls through agents, and objects of earlier releases.</summary>
public sealed class WebhookTests : IAsyncLifetime
{
    TestApiServer _server = null!; // set before each test
    TestWebhook _webhook = null!;

    ApiClient Api => _server.Api;

    public async Task InitializeAsync() =>
        (_server, _webhook) = (await TestApiServer.StartAsync(), await TestWebhook.StartAsync());

    public async Task DisposeAsync()
    {
        await _webhook.DisposeAsync();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task A_manifest_is_mutated_and_one_denial_rejects_all_of_it()
    {
        await RegisterAsync(Mutating, "m");
        await RegisterAsync(Validating, "v");
        var first = ConfigMap("first", "a", $"m {Adds("/data/added", "'yes'")}", "v {'warnings':['careful']}");

        var rejected = await Assert.ThrowsAsync<RejectedException>(() =>
            _server.OrchApplyAsync(first, ConfigMap("second", "a", "v {'allowed':false}"))
        );
        Assert.Equal(1, Assert.Single(rejected.Problems).Index);
        Assert.Equal(404, (await Api.SendAsync("GET", $"{Samples.ConfigMaps}/first")).Code);

        Assert.Equal(["careful"], (await _server.OrchApplyAsync(first)).Decision.Steps[0].Warnings);
        Assert.Equal("yes", (await Api.GetAsync($"{Samples.ConfigMaps}/first")).At("data.added"));
        Assert.Empty((await _server.OrchApplyAsync(first)).Decision.Operations);
    }

    [Fact]
    public async Task A_webhook_sees_the_finalizers_that_a_gRPC_client_left_out()
    {
        await Api.PostAsync(Samples.ConfigMaps, Samples.ConfigMap("a", metadata: Json(",'finalizers':['a.io/old']")));
        await RegisterAsync(Mutating, "m");
        _webhook.Responses["m"] = Adds("/metadata/finalizers/-", "'a.io/new'");
        var put = new TransactOperation { Put = Google.Protobuf.ByteString.CopyFromUtf8(Samples.ConfigMap("a", "2")) };

        await _server
            .Services.GetRequiredService<ClusterService>()
            .Transact(new() { Operations = { put } }, new DirectCall());

        Assert.Equal(
            ["a.io/old", "a.io/new"],
            _server.Store.Current.Find(new("ConfigMap", "default", "a"))?.Metadata.Finalizers
        );
    }

    [Fact]
    public async Task A_namespace_of_the_same_manifest_selects_webhooks()
    {
        await RegisterAsync(Validating, "v", "'namespaceSelector':{'matchLabels':{'guarded':'yes'}}");

        await _server.OrchApplyAsync(
            Samples.ConfigMap("inside", metadata: Json(",'namespace':'shop'")),
            Samples.ConfigMap("outside"),
            Json("{'apiVersion':'v1','kind':'Namespace','metadata':{'name':'shop','labels':{'guarded':'yes'}}}")
        );

        Assert.Equal(["shop", "inside"], _webhook.Reviews.Select(each => each.Request.At("name")));
    }

    [Fact]
    public async Task Every_gRPC_write_is_reviewed()
    {
        var before = _server.Store.Current.Revision;
        await _server.OrchApplyAsync(Samples.Deployment("web"));
        await RegisterAsync(Validating, "v");
        _webhook.Responses["v"] = Json("{'allowed':false}");
        var (grpc, call, revision) = (
            _server.Services.GetRequiredService<ClusterService>(),
            new DirectCall(),
            _server.Store.Current.Revision
        );
        var map = Google.Protobuf.ByteString.CopyFromUtf8(Samples.ConfigMap("a"));
        Func<Task>[] writes =
        [
            () => grpc.Apply(new() { Objects = { map } }, call),
            () => grpc.Transact(new() { Operations = { new TransactOperation { Put = map } } }, call),
            () =>
                grpc.Patch(
                    new()
                    {
                        Kind = "deployment",
                        Name = "web",
                        Type = PatchRequest.Types.Type.Merge,
                        Patch = Google.Protobuf.ByteString.CopyFromUtf8("{}"),
                    },
                    call
                ),
            () =>
                grpc.Scale(
                    new()
                    {
                        Kind = "deployment",
                        Name = "web",
                        Replicas = 3,
                    },
                    call
                ),
            () => grpc.Delete(new() { Kind = "deployment", Name = "web" }, call),
            () =>
                grpc.Rollback(
                    new()
                    {
                        Namespace = "default",
                        To = new() { Revision = before },
                    },
                    call
                ),
        ];

        foreach (var write in writes)
            Assert.Contains(
                "denied the request",
                (await Assert.ThrowsAsync<RpcException>(write)).Message,
                StringComparison.Ordinal
            );

        Assert.Equal(
            [
                "CREATE ConfigMap",
                "CREATE ConfigMap",
                "UPDATE Deployment",
                "UPDATE Scale",
                "DELETE Deployment",
                "DELETE Deployment",
            ],
            _webhook.Reviews.Select(each => $"{each.Request["operation"]} {each.Request.At("kind.kind")}")
        );
        Assert.Equal(revision, _server.Store.Current.Revision);
    }

    [Fact]
    public async Task An_unauthorized_request_reaches_no_webhook_and_a_patch_cannot_move_an_object()
    {
        await Api.CreateNamespaceAsync("other");
        await RegisterAsync(Mutating, "m");
        using var agent = _server.ClientAs("agent");

        Assert.Equal(403, (await agent.SendAsync("POST", Samples.ConfigMaps, Samples.ConfigMap("a"))).Code);
        Assert.Empty(_webhook.Reviews);
        Assert.Equal(
            500,
            (
                await Api.SendAsync(
                    "POST",
                    Samples.ConfigMaps,
                    ConfigMap("a", "a", $"m {Adds("/metadata/namespace", "'other'")}")
                )
            ).Code
        );
    }

    [Fact]
    public async Task A_webhook_that_hangs_on_everything_times_out_and_can_be_removed()
    {
        _webhook.Responses["v"] = "hang";
        await RegisterAsync(Validating, "v", $"'timeoutSeconds':1,'namespaceSelector':{{}},'rules':[{Rule("*/*")}]");

        var failed = await Api.SendAsync("POST", Samples.ConfigMaps, Samples.ConfigMap("a"));
        Assert.Equal((500, "InternalError"), failed.Failure);
        Assert.Contains("no response within 1s", failed.Text, StringComparison.Ordinal);

        (await Api.SendAsync("DELETE", $"{Root}/{Validating}/default")).Succeeded();
        await Api.PostAsync(Samples.ConfigMaps, Samples.ConfigMap("a"));
    }

    [Fact]
    public async Task Requests_that_wait_for_a_webhook_do_not_fill_the_server()
    {
        var (calls, release) = (0, new TaskCompletionSource());
        await using var slow = await TestWebhook.StartAsync(serve: _ =>
        {
            Interlocked.Increment(ref calls);
            return release.Task;
        });
        await new Registrations(Api).WebhooksAsync(
            Validating,
            "default",
            slow.Entry("v", Json("{'failurePolicy':'Ignore'}"))
        );
        var clients = Enumerable.Range(0, 10).Select(i => _server.ClientAs("user", $"client-{i}")).ToList();
        clients.ForEach(client => client.Http.DefaultRequestVersion = System.Net.HttpVersion.Version20);
        var waiting = Task.WhenAll(
            Enumerable
                .Range(0, 100)
                .Select(i =>
                    clients[i % 10]
                        .Http.PostAsync(
                            Samples.ConfigMaps,
                            new StringContent(Samples.ConfigMap($"map-{i}"), null, ApiClient.Json)
                        )
                )
        );
        await Eventually.HoldsAsync(() => calls == 100, "all calls");

        Assert.Equal(429, (await Api.SendAsync("POST", Samples.ConfigMaps, Samples.ConfigMap("more"))).Code);
        (await Api.SendAsync("DELETE", $"{Root}/{Validating}/default")).Succeeded();

        release.SetResult();
        Assert.All(await waiting, response => response.EnsureSuccessStatusCode());
        clients.ForEach(client => client.Dispose());
    }

    [Fact]
    public async Task A_controllers_pod_is_mutated_and_then_validated()
    {
        await RegisterAsync(Mutating, "m");
        var planned = new Model.Pods.Pod
        {
            Metadata = new()
            {
                Namespace = "default",
                Name = "web",
                Uid = "uid",
                Behavior = WorkloadBehavior.Kubernetes,
            },
            Spec = new() { Containers = [new() { Name = "main", Image = "web:1" }] },
        };

        var (admitted, rejection) = await WithSidecarAsync("proxy");

        Assert.Null(rejection);
        Assert.Equal(["main", "proxy"], ((Model.Pods.Pod)admitted).Spec.Containers.Select(each => each.Name));
        Assert.Equal(("uid", planned.Metadata.Behavior), (admitted.Metadata.Uid, admitted.Metadata.Behavior));
        Assert.Contains(
            "spec.containers[1].name",
            (await WithSidecarAsync("main")).Rejection,
            StringComparison.Ordinal
        );

        Task<(Resource Admitted, string? Rejection)> WithSidecarAsync(string name)
        {
            _webhook.Responses["m"] = Adds("/spec/containers/-", $"{{'name':'{name}','image':'proxy:1'}}");
            return _server.Pipeline.AdmitPlannedAsync("job-controller", planned, dryRun: false, CancellationToken.None);
        }
    }

    [Fact]
    public async Task A_service_is_called_through_its_pods_agent_over_one_connection()
    {
        await _webhook.PublishAsync(Api);
        await RegisterAsync(
            Validating,
            "v",
            "'clientConfig':{'url':null,'service':{'namespace':'default','name':'hook','path':'/v'}}"
        );

        await Api.PostAsync(Samples.ConfigMaps, Samples.ConfigMap("a"));
        (await Api.SendAsync("DELETE", "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices/hook")).Succeeded();

        Assert.Equal(2, _webhook.Reviews.Count);
        Assert.True(Assert.Single(_server.Node.Calls).Forward is { Pod: "hook", ToPodIp: true });
        Assert.Contains(
            "no endpoints available",
            (await Api.SendAsync("POST", Samples.ConfigMaps, Samples.ConfigMap("b"))).Text,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("intermediate", true)]
    [InlineData("pinned", true)]
    [InlineData("self-signed", true)]
    [InlineData("other root", false)]
    [InlineData("other intermediate", false)]
    [InlineData("other name", false)]
    [InlineData("expired", false)]
    [InlineData("no bundle", false)]
    public async Task A_certificate_must_be_valid_and_lead_to_the_bundle(string variant, bool isTrusted)
    {
        var intermediate = TestWebhook.Issue("middle", TestWebhook.Authority, isAuthority: true);
        var issuer = variant switch
        {
            "self-signed" => null,
            "other root" => TestWebhook.Issue("ca", null, isAuthority: true),
            "other intermediate" => TestWebhook.Issue("middle", null, isAuthority: true),
            _ => intermediate,
        };
        var shown = TestWebhook.Issue(
            variant == "other name" ? "other" : "hook",
            issuer,
            days: variant == "expired" ? -1 : 1
        );
        var anchor = variant switch
        {
            "pinned" or "self-signed" => shown,
            "other root" => TestWebhook.Authority,
            _ => intermediate,
        };
        await using var webhook = await TestWebhook.StartAsync(certificate: shown);
        await webhook.PublishAsync(Api);
        var config = new ClientConfig(
            null,
            new("default", "hook", 443),
            variant == "no bundle" ? "" : TestWebhook.Bundle(anchor)
        );

        var failure = await Xunit.Record.ExceptionAsync(() =>
            _server
                .Services.GetRequiredService<WebhookClient>()
                .PostAsync(
                    config,
                    new() { ["request"] = new JsonObject() },
                    TimeSpan.FromMinutes(1),
                    CancellationToken.None
                )
        );

        Assert.True(
            isTrusted
                ? failure is null
                : failure is WebhookException && failure.Message.Contains("x509", StringComparison.Ordinal),
            $"{failure}"
        );
    }

    [Fact]
    public async Task A_configuration_that_was_stored_unchecked_fails_only_what_it_matches()
    {
        var webhooks = Json(
            $"[null,{{}},{{'rules':[null,{Rule("configmaps")}],'objectSelector':{{'matchExpressions':[{{'operator':'x'}}]}}}}]"
        );
        await _server.WriteAsync(
            new Model.State.Create(
                new Unstructured("admissionregistration.k8s.io/v1", "MutatingWebhookConfiguration")
                {
                    Metadata = new() { Name = "old", Uid = "old" },
                    OtherFields = new() { ["webhooks"] = JsonElement.Parse(webhooks) },
                }
            )
        );

        Assert.Contains(
            "failed calling webhook",
            (await Api.SendAsync("POST", Samples.ConfigMaps, Samples.ConfigMap("a"))).Text,
            StringComparison.Ordinal
        );
        await Api.PostAsync(Samples.Pods, Samples.Pod("a"));
        await Api.PatchAsync($"{Root}/{Mutating}/old", Json("{'metadata':{'labels':{'a':'b'}}}"));
    }

    Task RegisterAsync(string kind, string path, string fields = "") =>
        new Registrations(Api).WebhooksAsync(kind, "default", _webhook.Entry(path, Json($"{{{fields}}}")));
}
