using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.Testing;
using Orchestrator.Testing.Kubernetes;
using Xunit.Abstractions;
using static Orchestrator.ApiMachinery.Tests.ServerSideApply.ComparedObject;

namespace Orchestrator.ApiMachinery.Tests.ServerSideApply;

[Collection(nameof(ReferenceServer))]
public sealed class RandomSequenceTests(ReferenceServer server, ITestOutputHelper output)
{
    const int Steps = 25;

    [CondaTheory(ReferenceApiServer.Program)]
    [InlineData("Deployment")]
    [InlineData("Service")]
    [InlineData("ConfigMap")]
    [InlineData("Pod")]
    public async Task Random_writes_agree_with_Kubernetes(string kind) =>
        await RunAsync(await server.HttpAsync(), Kind(kind));

    [CondaFact(ReferenceApiServer.Program)]
    public async Task Random_writes_to_a_schemaless_custom_resource_agree_with_Kubernetes()
    {
        const string Definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
        const string Widgets = "/apis/example.com/v1/widgets";
        var http = await server.HttpAsync();
        var definition = Json(
            """
            {'metadata':{'name':'widgets.example.com'},'spec':{'group':'example.com','scope':'Namespaced',
             'names':{'kind':'Widget','plural':'widgets'},'versions':[{'name':'v1','served':true,'storage':true,
             'subresources':{'status':{}},
             'schema':{'openAPIV3Schema':{'type':'object','x-kubernetes-preserve-unknown-fields':true}}}]}}
            """
        );
        Assert.Equal(201, (await SendAsync(http, HttpMethod.Post, Definitions, definition)).Code);
        await Eventually.HoldsAsync(
            async () => (await SendAsync(http, HttpMethod.Get, Widgets)).Code == 200,
            "widgets to be served"
        );

        await RunAsync(
            http,
            new("example.com", "v1", "Widget", "widgets", Namespaced: true)
            {
                LoadSchema = () => UpstreamSchemas.Schemaless,
                IsBuiltIn = false,
                Subresources = [new("status", "example.com/v1", "Widget", [])],
            }
        );
    }

    async Task RunAsync(HttpClient http, ResourceDefinition resource)
    {
        output.WriteLine($"ORCH_SEED={Cases.Seed}");
        var random = new Random(Cases.Seed);
        var codes = new List<int>();
        for (var sequence = 0; sequence < Cases.Or(2, 20); sequence++)
        {
            var compared = new ComparedObject(http, resource);
            var writes = new RandomWrites(random, resource, compared.Named);
            for (var step = 0; step < Steps; step++)
                codes.Add(
                    compared.Live is not null && resource.FindSubresource("scale") is not null && random.Next(8) == 0
                        ? await ScaleAsync(compared, random)
                        : await compared.WriteAsync(writes.Next(compared.Live))
                );
        }

        output.WriteLine(string.Join(", ", codes.CountBy(code => code)));
        Assert.True(codes.Count(code => code < 300) > codes.Count / 4, "too few writes were valid to show anything");
    }

    static Task<int> ScaleAsync(ComparedObject compared, Random random)
    {
        var (replicas, apply) = (random.Next(3), random.Next(2) == 0);
        var isOwnedByUpdater = (compared.Live!["metadata"]!["managedFields"]?.AsArray() ?? []).Any(entry =>
            (string?)entry!["operation"] == "Update" && entry["fieldsV1"]!["f:spec"]?["f:replicas"] is not null
        );
        // If the count stays the same, Kubernetes splits that updater's entry in two and later loses one. We do not.
        if (isOwnedByUpdater && replicas == (int)compared.Live["spec"]!["replicas"]!)
            replicas++;
        return compared.ScaleAsync(replicas, $"scaler{random.Next(2)}", apply, force: apply && random.Next(2) == 0);
    }
}
