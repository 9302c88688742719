using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Model;
using Orchestrator.Model.State;
using static Orchestrator.ApiServer.Tests.Samples;
using static Orchestrator.Testing.Kubernetes.ApiClient;

namespace Orchestrator.ApiServer.Tests;

public sealed class PodUpdateTests
{
    [Fact]
    public async Task The_manifest_of_a_released_pod_applies_again_with_the_fields_that_were_dropped()
    {
        await using var server = await TestApiServer.StartAsync();
        await server.WriteAsync(new Create(ModelJson.DecodeResource(System.Text.Encoding.UTF8.GetBytes(Manifest("")))));

        var outcome = await server.OrchApplyAsync(Manifest(""" "hostIPC":true,"enableServiceLinks":false, """));
        Assert.Contains("recreate it", Assert.Single(outcome.Decision.Steps[0].Warnings), StringComparison.Ordinal);
        await Assert.ThrowsAsync<RejectedException>(() =>
            server.OrchApplyAsync(Manifest(""" "hostIPC":true,"shareProcessNamespace":true, """))
        );
    }

    [Fact]
    public async Task Defaults_that_a_client_sends_back_are_no_change_and_a_resize_keeps_to_the_limit_range()
    {
        await using var server = await TestApiServer.StartAsync();
        await server.OrchApplyAsync(Manifest(""));
        await server.Api.PostAsync(
            "/api/v1/namespaces/default/limitranges",
            """{"metadata":{"name":"l"},"spec":{"limits":[{"type":"Container","max":{"cpu":"2"}}]}}"""
        );

        Assert.Equal(200, await PatchAsync("", """ "image":"web:2" """));
        Assert.Equal(200, await PatchAsync("/resize", """ "resources":{"limits":{"cpu":"2"}} """));
        Assert.Equal(403, await PatchAsync("/resize", """ "resources":{"limits":{"cpu":"3"}} """));
        // A subresource ignores the fields that are not its own.
        Assert.Equal(200, await PatchAsync("/resize", """ "image":"web:3" """));
        Assert.Equal(200, await PatchAsync("/ephemeralcontainers", """ "image":"web:3" """));
        var stored = await server.Api.GetAsync($"{Pods}/a");
        Assert.DoesNotContain("web:3", stored.ToJsonString(), StringComparison.Ordinal);

        async Task<int> PatchAsync(string subresource, string fields) =>
            (
                await server.Api.SendAsync(
                    "PATCH",
                    $"{Pods}/a{subresource}",
                    $$$"""{"spec":{"containers":[{"name":"c",{{{fields}}}}]}}""",
                    StrategicPatch
                )
            ).Code;
    }

    [Fact]
    public async Task An_ephemeral_container_is_held_to_the_pod_security_level()
    {
        await using var server = await TestApiServer.StartAsync();
        await server.OrchApplyAsync(Manifest(""));
        await server.Api.PatchAsync(
            "/api/v1/namespaces/default",
            """{"metadata":{"labels":{"pod-security.kubernetes.io/enforce":"baseline"}}}"""
        );
        const string Privileged =
            """{"spec":{"ephemeralContainers":[{"name":"e","image":"web:1","securityContext":{"privileged":true}}]}}""";

        Assert.Equal(
            403,
            (await server.Api.SendAsync("PATCH", $"{Pods}/a/ephemeralcontainers", Privileged, StrategicPatch)).Code
        );
    }

    static string Manifest(string fields) =>
        $$$"""
            {"apiVersion":"v1","kind":"Pod","metadata":{"name":"a","namespace":"default"},
             "spec":{ {{{fields}}} "terminationGracePeriodSeconds":30,"containers":[{"name":"c","image":"web:1","resources":{"limits":{"cpu":"1"}} }]}}
            """;
}
