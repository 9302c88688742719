using Orchestrator.ApiServer.Pipeline;
using static Orchestrator.Testing.Kubernetes.ApiClient;

namespace Orchestrator.ApiServer.Tests;

public sealed class JobUpdateTests
{
    const string Jobs = "/apis/batch/v1/namespaces/default/jobs";

    [Theory]
    [InlineData(""" "serviceAccountName":"A" """)]
    [InlineData(""" "runtimeClassName":"A" """)]
    [InlineData(""" "volumes":[{"name":"v","nfs":{"server":"A","path":"/"}}] """)]
    [InlineData(""" "volumes":[{"name":"v","csi":{"driver":"A"}}] """)]
    public async Task No_client_changes_any_field_of_the_template(string field)
    {
        await using var server = await TestApiServer.StartAsync();
        var (first, second) = (field.Replace("\"A\"", "\"first\""), field.Replace("\"A\"", "\"second\""));
        await server.Api.PostAsync(Jobs, Job("kubectl", first));
        await server.OrchApplyAsync(Job("orch", first));

        foreach (var name in (string[])["kubectl", "orch"])
        {
            Assert.Equal(422, await PatchAsync(server, name, second));
            await Assert.ThrowsAsync<RejectedException>(() => server.OrchApplyAsync(Job(name, second)));
            Assert.Equal(200, await PatchAsync(server, name, first));
        }

        await server.OrchApplyAsync(Job("orch", first));
    }

    [Fact]
    public async Task Only_orch_apply_adds_the_fields_that_the_first_release_dropped()
    {
        const string Kept = """ "hostname":"h" """;
        const string Whole = $"""{Kept},"serviceAccountName":"worker" """;
        await using var server = await TestApiServer.StartAsync();
        Model.Meta.Record old = new()
        {
            Metadata = new() { Name = "server-old" },
            Data = """{"Version":"0.4.0"}""",
        };
        await server.WriteAsync(new Model.State.Create(old)); // so that the Job is a legacy one
        await server.OrchApplyAsync(Job("a", Kept));

        Assert.Equal(200, await PatchAsync(server, "a", Kept));
        Assert.Equal(422, await PatchAsync(server, "a", Whole));
        await server.OrchApplyAsync(Job("a", Whole));

        Assert.Contains("worker", $"{(await server.Api.GetAsync($"{Jobs}/a"))["spec"]}");
    }

    static async Task<int> PatchAsync(TestApiServer server, string name, string fields) =>
        (await server.Api.SendAsync("PATCH", $"{Jobs}/{name}", Job(name, fields), StrategicPatch)).Code;

    static string Job(string name, string fields) =>
        $$"""
            {"apiVersion":"batch/v1","kind":"Job","metadata":{"name":"{{name}}","namespace":"default"},
             "spec":{"template":{"spec":{ {{fields}},"restartPolicy":"Never","containers":[{"name":"c","image":"web:1"}] } } } }
            """;
}
