using Orchestrator.Testing.Kubernetes;

namespace Orchestrator.ApiServer.Tests;

/// <summary>Fields that the server fills in from other objects.</summary>
public sealed class AllocatedFieldTests
{
    const string Services = "/api/v1/namespaces/default/services";
    const string Claims = "/api/v1/namespaces/default/persistentvolumeclaims";

    [Fact]
    public async Task A_health_check_port_is_kept_while_it_is_needed_and_given_to_no_other_Service()
    {
        await using var server = await TestApiServer.StartAsync();
        const string Local = """ "type":"LoadBalancer","externalTrafficPolicy":"Local" """;
        var port = (await server.Api.PostAsync(Services, Service("a", Local))).At("spec.healthCheckNodePort");
        var asHealthCheck = Service("b", $$"""{{Local}},"healthCheckNodePort":{{port}}""");

        Assert.InRange(int.Parse($"{port}"), 30000, 32767);
        Assert.Equal(422, (await server.Api.SendAsync("POST", Services, asHealthCheck)).Code);
        var asNodePort = Service("b", """ "type":"NodePort" """, $""","nodePort":{port}""");
        Assert.Equal(422, (await server.Api.SendAsync("POST", Services, asNodePort)).Code);
        Assert.Equal(port, await PatchAsync("""{"healthCheckNodePort":null}"""));
        Assert.Null(await PatchAsync("""{"externalTrafficPolicy":"Cluster"}"""));
        Assert.Equal(port, (await server.Api.PostAsync(Services, asHealthCheck)).At("spec.healthCheckNodePort"));

        async Task<string?> PatchAsync(string spec) =>
            (await server.Api.PatchAsync($"{Services}/a", $$"""{"spec":{{spec}} }""")).At("spec.healthCheckNodePort");

        static string Service(string name, string spec, string port = "") =>
            $$"""{"metadata":{"name":"{{name}}"},"spec":{ {{spec}},"ports":[{"port":80{{port}} }]} }""";
    }

    [Fact]
    public async Task A_new_claim_without_a_class_gets_the_default_one()
    {
        await using var server = await TestApiServer.StartAsync();
        await server.Api.PostAsync(Claims, Claim("earlier", ""));
        await server.Api.PostAsync(
            "/apis/storage.k8s.io/v1/storageclasses",
            """
            {"metadata":{"name":"ssd","annotations":{"storageclass.kubernetes.io/is-default-class":"true"}},
             "provisioner":"example.com/a"}
            """
        );

        Assert.Equal("ssd", (await server.Api.PostAsync(Claims, Claim("a", ""))).At("spec.storageClassName"));
        var none = await server.Api.PostAsync(Claims, Claim("b", """ "storageClassName":"", """));
        Assert.Equal("", none.At("spec.storageClassName"));
        Assert.Null((await server.Api.GetAsync($"{Claims}/earlier")).At("spec.storageClassName"));

        // The manifest still names no class, and applies again.
        await server.OrchApplyAsync(Claim("c", ""));
        await server.OrchApplyAsync(Claim("c", ""));
        Assert.Equal("ssd", (await server.Api.GetAsync($"{Claims}/c")).At("spec.storageClassName"));
        await server.OrchApplyAsync(Claim("d", """ "storageClassName":"", """));
        Assert.Null((await server.Api.GetAsync($"{Claims}/d")).At("spec.storageClassName"));

        static string Claim(string name, string spec) =>
            $$"""
                {"apiVersion":"v1","kind":"PersistentVolumeClaim","metadata":{"name":"{{name}}"},
                 "spec":{ {{spec}} "accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"1Gi"} } } }
                """;
    }
}
