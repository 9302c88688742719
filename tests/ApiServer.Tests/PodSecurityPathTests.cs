using System.Text.Json.Nodes;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Admission;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Contracts;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Testing;
using Orchestrator.Testing.Kubernetes;
using static Orchestrator.ApiServer.Tests.Samples;

namespace Orchestrator.ApiServer.Tests;

/// <summary>Pod Security on the paths that can't be compared with kube-apiserver.</summary>
public sealed class PodSecurityPathTests
{
    const string HostPid = ""","hostPID":true""";
    const string Rejection = "violates PodSecurity \"baseline:latest\": host namespaces (hostPID=true)";

    [Fact]
    public async Task An_apply_is_held_to_the_labels_that_it_sets_itself()
    {
        await using var server = await TestApiServer.StartAsync();
        var before = server.Store.Current.Revision;

        var failure = await Assert.ThrowsAsync<RejectedException>(() =>
            server.OrchApplyAsync(Pod("p", HostPid), Labelled("enforce", "baseline"))
        );

        Assert.Equal((Rejection, before), (failure.Message, server.Store.Current.Revision));
    }

    [Fact]
    public async Task Neither_a_rollback_nor_a_controller_brings_a_violating_pod_back()
    {
        await using var server = await TestApiServer.StartAsync();
        var then = (await server.OrchApplyAsync(Pod("p", HostPid))).Revision;
        (await server.Api.SendAsync("DELETE", $"{Samples.Pods}/p")).Succeeded();
        await server.OrchApplyAsync(Labelled("enforce", "baseline"));
        var rollback = new RollbackRequest
        {
            Kind = "Pod",
            Name = "p",
            To = new() { Revision = then },
        };

        var grpc = ActivatorUtilities.CreateInstance<ClusterService>(server.Services);
        var failure = await Assert.ThrowsAsync<RpcException>(() => grpc.Rollback(rollback, new DirectCall()));

        Assert.Equal(Rejection, failure.Status.Detail);
        Assert.Equal([Rejection], ControllerRejections(server, HostPid));
        Assert.Empty(ControllerRejections(server, ""));
    }

    [Fact]
    public async Task An_update_may_not_add_a_violation()
    {
        await using var server = await TestApiServer.StartAsync();
        await server.OrchApplyAsync(Labelled("enforce", "baseline"), Pod("p"));

        var response = await server.Api.SendAsync(
            "PATCH",
            $"{Samples.Pods}/p",
            """{"spec":{"hostIPC":true}}""",
            ApiClient.MergePatch
        );

        Assert.InRange(response.Code, 403, 422);
        Assert.Null((await server.Api.GetAsync($"{Samples.Pods}/p")).At("spec.hostIPC"));
    }

    [Fact]
    public async Task An_invalid_stored_label_means_restricted_even_for_Windows_or_malformed_pods()
    {
        await using var server = await TestApiServer.StartAsync();
        await server.Store.WriteAsync(
            new Command("old", DateTimeOffset.UtcNow, "earlier")
            {
                Operations = [new Update(Decode(Labelled("enforce", "strict")))],
            }
        );

        var rejections = ControllerRejections(
            server,
            ""","os":{"name":"windows"},"resourceClaims":[1],"securityContext":{"windowsOptions":[]}"""
        );

        Assert.Contains("unrestricted capabilities", Assert.Single(rejections), StringComparison.Ordinal);
        await server.Api.PatchAsync("/api/v1/namespaces/default", """{"metadata":{"labels":{"still":"editable"}}}""");
    }

    [Fact]
    public async Task An_audited_violation_is_admitted_and_annotated()
    {
        await using var server = await TestApiServer.StartAsync();
        await server.OrchApplyAsync(Labelled("audit", "baseline"));
        List<string> lines = [];
        var caller = new Caller("admin", [Caller.Administrators])
        {
            Audit = new AuditEvent(new DefaultHttpContext(), lines.Add, TimeProvider.System),
        };

        await server.Pipeline.WriteAsync(
            new WriteRequest(caller, Origin.Orch, draft => draft.Add(new Create(PodWith(HostPid)))),
            default
        );
        caller.Audit.Write(201);

        var annotations = JsonNode.Parse(lines.Single())!["annotations"]!;
        Assert.Equal("privileged:latest", (string?)annotations["pod-security.kubernetes.io/enforce-policy"]);
        Assert.Equal(
            "would violate" + Rejection["violates".Length..],
            (string?)annotations["pod-security.kubernetes.io/audit-violations"]
        );
    }

    static string Labelled(string mode, string level) =>
        $$"""{"apiVersion":"v1","kind":"Namespace","metadata":{"name":"default","labels":{"pod-security.kubernetes.io/{{mode}}":"{{level}}"} } }""";

    static Resource Decode(string json) => ModelJson.DecodeResource(System.Text.Encoding.UTF8.GetBytes(json));

    static Model.Pods.Pod PodWith(string spec) =>
        (Model.Pods.Pod)Decode(Pod("p", spec)) with
        {
            Metadata = new() { Name = "p", Namespace = "default" },
        };

    static IEnumerable<string> ControllerRejections(TestApiServer server, string spec) =>
        server
            .Services.GetServices<IAdmissionPlugin>()
            .Select(plugin => plugin.RejectControllerPod(server.Store.Current, PodWith(spec)))
            .OfType<string>();
}
