using System.Text.Json.Nodes;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.ApiServer.Rollbacks;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;
using Orchestrator.Testing;
using Orchestrator.Testing.Kubernetes;
using static Orchestrator.ApiServer.Tests.Samples;

namespace Orchestrator.ApiServer.Tests;

/// <summary>Objects that both APIs, controllers and agents write: nobody erases or adds what the others rely on.</summary>
public sealed class StorageTests
{
    [Fact]
    public async Task Kubernetes_clients_leave_the_template_of_an_applied_workload_as_it_is_stored()
    {
        await using var server = await TestApiServer.StartAsync();
        await server.OrchApplyAsync(Deployment("web", ""","tolerations":[{"key":"a","value":"b"}]"""));
        var template = ModelJson.Encode(Stored().Spec.Template);

        var shown = await server.Api.PatchAsync(
            $"{Deployments}/web",
            """{"metadata":{"labels":{"team":"shop"}},"spec":{"replicas":2}}"""
        );
        Assert.Equal("default-scheduler", shown.At("spec.template.spec.schedulerName"));
        shown["spec"]!["minReadySeconds"] = 5;
        (await server.Api.SendAsync("PUT", $"{Deployments}/web", shown.ToJsonString())).Succeeded();
        await server.Api.PatchAsync($"{Deployments}/web/scale", """{"spec":{"replicas":3}}""");
        await server.Api.PatchAsync($"{Deployments}/web?fieldManager=helm", Deployment("web"), ApiClient.ApplyPatch);

        Assert.Equal(
            (3, 5, true),
            (Stored().Spec.Replicas, Stored().Spec.MinReadySeconds, RolloutAnnotations.RollsBack(Stored()))
        );
        Assert.Equal(template, ModelJson.Encode(Stored().Spec.Template));

        Deployment Stored() => server.Store.Current.Find<Deployment>("Deployment", "default", "web")!;
    }

    [Fact]
    public async Task A_status_update_by_a_typed_client_keeps_a_nodes_fencing_state()
    {
        await using var server = await TestApiServer.StartAsync();
        await server.WriteAsync(
            new OpenSession(
                new Node
                {
                    Metadata = new() { Name = "n1", Uid = "n1" },
                    Status = new() { FenceSeconds = 9 },
                }
            )
        );
        var before = Stored().Status;

        var shown = await server.Api.GetAsync("/api/v1/nodes/n1");
        Assert.Null(shown.At("status.sessionEpoch"));
        shown["status"]!["capacity"] = new JsonObject { ["example.com/dongle"] = "4" };
        (await server.Api.SendAsync("PUT", "/api/v1/nodes/n1/status", shown.ToJsonString())).Succeeded();

        Assert.Equal(
            (before.SessionEpoch, before.FenceSeconds),
            (Stored().Status.SessionEpoch, Stored().Status.FenceSeconds)
        );
        Assert.Equal("4", $"{Stored().Status.Capacity["example.com/dongle"]}");

        Node Stored() => server.Store.Current.Find<Node>("Node", "", "n1")!;
    }

    [Fact]
    public async Task Fields_without_effect_and_explicit_zero_values_come_back_as_they_were_sent()
    {
        await using var server = await TestApiServer.StartAsync();
        const string Spec = """
            ,"securityContext":{"seLinuxChangePolicy":"Recursive"},"tolerations":[{"key":"a"}],"volumes":[{"name":"v","configMap":{"name":"c","optional":false}}]
            """;
        var created = await server.Api.SendAsync("POST", Deployments, Deployment("web", Spec));

        Assert.Contains(
            "spec.template.spec.securityContext.seLinuxChangePolicy",
            Assert.Single(created.Warnings),
            StringComparison.Ordinal
        );
        var pod = (await server.Api.GetAsync($"{Deployments}/web"))["spec"]!["template"]!["spec"]!;
        Assert.Equal(
            ("Recursive", null, "false"),
            (
                pod.At("securityContext.seLinuxChangePolicy"),
                pod.At("tolerations.0.operator"),
                pod.At("volumes.0.configMap.optional")
            )
        );
        var stored = server.Store.Current.Find<Deployment>("Deployment", "default", "web")!;
        Assert.Equal(WorkloadBehavior.Kubernetes, stored.Metadata.Behavior);
        Assert.DoesNotMatch(@"\$omitted|\$restored|managedFields", stored.ToUserMessage().Json.ToStringUtf8());
    }

    [Theory]
    [InlineData("""{"$omitted":1}""", "data.$omitted")]
    [InlineData("""{"spec":{"$restored":{"a":1}}}""", "data.spec.$restored")]
    [InlineData("""{"other":{"$omitted":1}}""", null)]
    public async Task A_reserved_field_name_in_free_form_data_is_rejected_or_kept(string data, string? rejected)
    {
        await using var server = await TestApiServer.StartAsync();

        var created = await server.Api.SendAsync(
            "POST",
            "/apis/apps/v1/namespaces/default/controllerrevisions",
            $$"""{"apiVersion":"apps/v1","kind":"ControllerRevision","metadata":{"name":"a"},"revision":1,"data":{{data}}}"""
        );

        Assert.Equal(rejected is null ? 201 : 422, created.Code);
        if (rejected is null)
            Assert.Equal(data, created.Body["data"]?.ToJsonString());
        else
            Assert.Equal(rejected, created.Body.At("details.causes.0.field"));
    }

    [Fact]
    public async Task Orch_apply_keeps_finalizers_and_takes_over_the_fields_that_it_changes()
    {
        await using var server = await TestApiServer.StartAsync();
        var applied = ConfigMap("a", metadata: ""","finalizers":["example.com/keep"]""");
        await server.Api.PatchAsync($"{ConfigMaps}/a?fieldManager=helm", applied, ApiClient.ApplyPatch);
        await server.OrchApplyAsync(ConfigMap("a", "2"));

        var conflict = await server.Api.SendAsync(
            "PATCH",
            $"{ConfigMaps}/a?fieldManager=helm",
            applied,
            ApiClient.ApplyPatch
        );
        Assert.Equal((409, "Conflict"), conflict.Failure);
        Assert.Contains("\"orch\"", conflict.Body.At("message"), StringComparison.Ordinal);

        Assert.NotNull(
            (await server.Api.SendAsync("DELETE", $"{ConfigMaps}/a")).Succeeded().At("metadata.deletionTimestamp")
        );
        await server.Api.PatchAsync($"{ConfigMaps}/a", """{"metadata":{"finalizers":null}}""");
        Assert.Equal((404, "NotFound"), (await server.Api.SendAsync("GET", $"{ConfigMaps}/a")).Failure);
    }

    [Theory]
    [InlineData("helm")]
    [InlineData("kubectl")]
    public async Task Rollback_returns_fields_to_their_manager(string changedBy)
    {
        await using var server = await TestApiServer.StartAsync();
        await ApplyAsync("helm", "1");
        var before = new Contracts.Moment { Revision = server.Store.Current.Revision };
        await ApplyAsync($"{changedBy}&force=true", "2");

        await server.Grpc.Rollback(new() { Namespace = "default", To = before }, new DirectCall());

        Assert.Equal(
            (409, "Conflict"),
            (await server.Api.SendAsync("PATCH", Url("kubectl"), ConfigMap("a", "3"), ApiClient.ApplyPatch)).Failure
        );
        await ApplyAsync("helm", "3");

        static string Url(string manager) => $"{ConfigMaps}/a?fieldManager={manager}";

        Task ApplyAsync(string manager, string value) =>
            server.Api.PatchAsync(Url(manager), ConfigMap("a", value), ApiClient.ApplyPatch);
    }

    [Fact]
    public async Task Rollback_leaves_Leases_Events_and_Helm_releases_alone()
    {
        await using var server = await TestApiServer.StartAsync();
        var then = server.Store.Current;
        await server.Api.PostAsync(
            "/apis/coordination.k8s.io/v1/namespaces/default/leases",
            """{"metadata":{"name":"lock"}}"""
        );
        await server.Api.PostAsync(
            "/api/v1/namespaces/default/events",
            """{"metadata":{"name":"e"},"involvedObject":{"namespace":"default"}}"""
        );
        await server.Api.PostAsync(
            "/api/v1/namespaces/default/secrets",
            """{"metadata":{"name":"release"},"type":"helm.sh/release.v1"}"""
        );
        await server.Api.PostAsync("/api/v1/namespaces/default/serviceaccounts", """{"metadata":{"name":"app"}}""");

        var step = Assert.Single(Rollback.Decide(then, server.Store.Current, _ => true, () => "uid").Steps);
        Assert.Equal("ServiceAccount", step.Before?.Kind);
    }

    [Fact]
    public async Task Rollback_restores_what_only_the_Kubernetes_API_accepts()
    {
        await using var server = await TestApiServer.StartAsync();
        const string Quotas = "/api/v1/namespaces/default/resourcequotas";
        await server.Api.PostAsync(Quotas, """{"metadata":{"name":"q"},"spec":{"hard":{"services":"3"}}}""");
        var before = new Contracts.Moment { Revision = server.Store.Current.Revision };
        await server.Api.SendAsync("DELETE", $"{Quotas}/q");

        await server.Grpc.Rollback(
            new Contracts.RollbackRequest { Namespace = "default", To = before },
            new DirectCall()
        );
        Assert.Equal("3", (await server.Api.GetAsync($"{Quotas}/q")).At("spec.hard.services"));
    }

    [Fact]
    public async Task A_put_erases_undeclared_fields()
    {
        await using var server = await TestApiServer.StartAsync();
        await server.Api.PostAsync(Deployments, Deployment("web", ""","serviceAccountName":"app" """));
        var read = server.Store.Current.Find<Deployment>("Deployment", "default", "web")!;
        var put = ModelJson.EncodeDeclared<Resource>(read with { Spec = read.Spec with { Replicas = 4 } });

        var operation = new Contracts.TransactOperation { Put = Google.Protobuf.ByteString.CopyFrom(put) };
        await server.Grpc.Transact(new() { Operations = { operation } }, new DirectCall());
        var shown = await server.Api.GetAsync($"{Deployments}/web");
        Assert.Equal(("4", null), (shown.At("spec.replicas"), shown.At("spec.template.spec.serviceAccountName")));
    }

    [Fact]
    public async Task A_kind_added_at_run_time_is_served_beside_one_of_the_same_name()
    {
        await using var server = await TestApiServer.StartAsync();
        const string Added = "/apis/mesh.example.com/v1/namespaces/default/gateways";
        Assert.Equal(404, (await server.Api.SendAsync("GET", Added)).Code);

        var ours = server.Pipeline.Registry.FindByStorageName("Gateway")!; // it is built in
        server.Resources.Change(registry => registry.With([ours with { Group = "mesh.example.com" }]));
        await server.Api.PostAsync(Added, """{"metadata":{"name":"a"},"spec":{"servers":[{"port":80}]}}""");

        Assert.Equal("80", (await server.Api.GetAsync($"{Added}/a")).At("spec.servers.0.port"));
        Assert.Null((await server.Api.GetAsync("/apis/gateway.networking.k8s.io/v1/gateways")).At("items.0"));
        Assert.Equal("gateways", (await server.Api.GetAsync("/apis/mesh.example.com/v1")).At("resources.0.name"));
    }

    [Fact]
    public async Task History_and_diff_show_every_kind()
    {
        const string kinds = "ConfigMap ServiceAccount";
        await using var server = await TestApiServer.StartAsync();
        var from = new Contracts.Moment { Revision = server.Store.Current.Revision };
        await server.Api.PostAsync(ConfigMaps, ConfigMap("a"));
        await server.Api.PostAsync("/api/v1/namespaces/default/serviceaccounts", """{"metadata":{"name":"app"}}""");

        var history = await server.Grpc.History(new() { From = from }, new DirectCall());
        var diff = await server.Grpc.Diff(new() { From = from }, new DirectCall());
        Assert.Equal(kinds, string.Join(' ', history.Entries.Select(entry => entry.After.Kind)));
        Assert.Equal(kinds, string.Join(' ', diff.Objects.Select(entry => entry.After.Kind)));
    }

    [Fact]
    public async Task A_controllers_pod_passes_admission()
    {
        await using var server = await TestApiServer.StartAsync();
        await server.Api.PostAsync(
            "/apis/scheduling.k8s.io/v1/priorityclasses",
            """{"metadata":{"name":"usual"},"value":7,"globalDefault":true}"""
        );
        var pod = ModelJson.DecodeResource(System.Text.Encoding.UTF8.GetBytes(Pod("p")));

        var create = new Create(pod with { Metadata = pod.Metadata with { Namespace = "default", Uid = "p" } });
        Assert.IsType<Applied>(
            await server.Pipeline.WriteAsync("ReplicaSets", new Fence(), [create], CancellationToken.None)
        );
        Assert.Equal("7", (await server.Api.GetAsync($"{Pods}/p")).At("spec.priority"));
    }

    [Fact]
    public async Task Patches_of_one_object_at_the_same_time_all_apply()
    {
        await using var server = await TestApiServer.StartAsync();
        await server.Api.PostAsync(ConfigMaps, ConfigMap("a"));
        await Task.WhenAll(
            Enumerable
                .Range(0, 50)
                .Select(i => server.Api.PatchAsync($"{ConfigMaps}/a", $$$"""{"data":{"k{{{i}}}":"v"}}"""))
        );
        Assert.Equal(51, (await server.Api.GetAsync($"{ConfigMaps}/a"))["data"]?.AsObject().Count);
    }
}
