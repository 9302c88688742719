using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using static Orchestrator.Testing.Kubernetes.ApiClient;

namespace Orchestrator.ApiServer.Tests;

public sealed class ValidationTests
{
    [Fact]
    public async Task Every_write_of_an_object_warns_once_of_what_is_unsupported()
    {
        const string Pods = "/api/v1/namespaces/default/pods";
        const string Label = """{"metadata":{"labels":{"a":"b"}}}""";
        const string Pod = """
            {"apiVersion":"v1","kind":"Pod","metadata":{"name":"p"},"spec":{"containers":[{"name":"c","image":"a b"}]}}
            """;
        await using var server = await TestApiServer.StartAsync();

        IReadOnlyList<string>[] warnings =
        [
            (await server.Api.SendAsync("POST", Pods, Pod)).Warnings,
            (await server.Api.SendAsync("PATCH", $"{Pods}/p", Label, MergePatch)).Warnings,
            (await server.Api.SendAsync("PATCH", $"{Pods}/p", Label, MergePatch)).Warnings, // changes nothing
            (await server.OrchApplyAsync(Pod)).Decision.Steps[0].Warnings,
        ];

        Assert.All(warnings, each => Assert.Contains("image: has white space", Assert.Single(each)));
        Assert.Empty((await server.Api.SendAsync("PATCH", $"{Pods}/p/status", Label, MergePatch)).Warnings);
    }

    [Fact]
    public async Task An_apply_cannot_move_a_bound_claim_to_another_volume()
    {
        await using var server = await TestApiServer.StartAsync();
        var created = (PersistentVolumeClaim)(await server.OrchApplyAsync(Claim("one"))).Stored[0]!;
        await server.WriteAsync(new Update(created.On("one", "n1")));

        var rejected = await Assert.ThrowsAsync<RejectedException>(() => server.OrchApplyAsync(Claim("two")));

        Assert.Equal("spec.volumeName", Assert.Single(rejected.Problems).Path);

        static string Claim(string volume) =>
            $$"""
                {"apiVersion":"v1","kind":"PersistentVolumeClaim","metadata":{"name":"c"},
                 "spec":{"volumeName":"{{volume}}","accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"1Gi"} } } }
                """;
    }
}
