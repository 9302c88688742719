using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Garbage;
using Orchestrator.Testing;
using Orchestrator.Testing.Kubernetes;
using static Orchestrator.ApiServer.Tests.CustomResources.TestCrds;

namespace Orchestrator.ApiServer.Tests.CustomResources;

public sealed class ServingTests
{
    const string Group = "example.com",
        Api = $"{Group}/v1",
        Widgets = $"/apis/{Api}/namespaces/default/widgets",
        Definition = $"{CrdPath}/widgets.{Group}";

    [Fact]
    public async Task A_watch_ends_when_its_definition_changes_and_sees_all_deletions_before_it_goes()
    {
        await using var server = await TestApiServer.StartAsync();
        await server.Api.PostAsync(CrdPath, Crd(Group, Version("v1")));
        using var first = await server.Api.WatchAsync($"{Widgets}?watch=1");
        await using var controller = server.RunCrdController();
        await Eventually.HoldsAsync(
            async () => (await server.Api.SendAsync("GET", Definition)).Has("Established"),
            "the status is written"
        );
        await server.Api.PostAsync(Widgets, Custom(Api));
        Assert.Equal("ADDED", (await first.NextAsync()).Type);

        await server.Api.PatchAsync(Definition, ToJson("{spec: {names: {shortNames: [w]}}}"));
        Assert.Equal([], await RestAsync(first));

        using var second = await server.Api.WatchAsync($"{Widgets}?watch=1");
        (await server.Api.SendAsync("DELETE", Definition)).Succeeded();
        Assert.Equal(["ADDED", "DELETED"], await RestAsync(second));
        foreach (var path in new[] { Widgets, $"/apis/{Group}", $"/openapi/v3/apis/{Api}" })
            Assert.Equal(404, (await server.Api.SendAsync("GET", path)).Code);
    }

    [Theory]
    [InlineData("Secret")]
    [InlineData("Record")]
    [InlineData("Binding")]
    [InlineData("Role")]
    [InlineData("Gateway")]
    [InlineData("TokenReview")]
    public async Task A_kind_with_a_built_in_name_has_objects_of_its_own(string kind)
    {
        await using var server = await TestApiServer.StartAsync();
        var path = $"/apis/{Api}/namespaces/default/{kind.ToLowerInvariant()}s";
        await server.Api.PostAsync(CrdPath, Crd(Group, Version("v1"), kind));
        var before = server.Store.Current.Revision;

        await server.Api.PostAsync(path, Custom(Api, "data: [1]", kind: kind));
        await server.OrchApplyAsync(Custom(Api, "stringData: {a: b}", "b", kind));

        Assert.Equal(
            [$"{kind}.{Group}", $"{kind}.{Group}"],
            server
                .Store.RevisionsBetween(before, long.MaxValue)
                .SelectMany(each => each.Changes)
                .Select(each => each.Key.Kind)
        );
        Assert.Equal("b", (await server.Api.GetAsync($"{path}/b")).At("stringData.a"));
    }

    [Theory]
    [InlineData("internal", "Record")]
    [InlineData("apps", "Deployment")]
    [InlineData("rbac.authorization.k8s.io", "Role")]
    [InlineData("metrics.k8s.io", "PodMetrics")]
    [InlineData("authorization.k8s.io", "Role.rbac")]
    [InlineData("cert-manager.io", "ClusterIssuer")]
    public async Task A_definition_that_would_reach_a_built_in_kind_is_rejected_and_not_served_if_it_was_stored_unchecked(
        string group,
        string kind
    )
    {
        await using var server = await TestApiServer.StartAsync();
        await using var controller = server.RunCrdController();
        var crd = Crd(group, Version("v9"), kind, Unapproved);
        Assert.Equal(422, (await server.Api.SendAsync("POST", CrdPath, crd)).Code);

        var stored = ModelJson.DecodeResource(Encoding.UTF8.GetBytes(crd));
        await server.WriteAsync(new Create(stored));

        await Eventually.HoldsAsync(
            async () => (await server.Api.SendAsync("GET", $"{CrdPath}/{stored.Name}")).Has("Established", "False"),
            "the status says so"
        );
        Assert.DoesNotContain(server.Pipeline.Registry.All, each => each.Custom is not null);
        (await server.Api.SendAsync("DELETE", $"{CrdPath}/{stored.Name}")).Succeeded();
        Assert.Null(server.Store.Current.Find(stored.Key));
    }

    [Theory]
    [InlineData("{type: string, pattern: '('}")]
    [InlineData("{type: string, x-kubernetes-validations: [{rule: 'self +'}, null]}")]
    [InlineData("{type: array, items: [{}], required: [null]}")]
    public async Task A_broken_schema_that_was_stored_unchecked_rejects_writes_and_leaves_OpenAPI_working(string schema)
    {
        await using var server = await TestApiServer.StartAsync();
        await server.WriteAsync(
            new Create(ModelJson.DecodeResource(Encoding.UTF8.GetBytes(Crd(Group, Version("v1", WithSpec(schema))))))
        );

        Assert.Equal(422, (await server.Api.SendAsync("POST", Widgets, Custom(Api, "spec: a"))).Code);
        Assert.Contains("com.example.v1.Widget", (await server.Api.SendAsync("GET", $"/openapi/v3/apis/{Api}")).Text);
    }

    [Fact]
    public async Task Deleting_a_definition_whose_kind_is_taken_deletes_no_object()
    {
        await using var server = await TestApiServer.StartAsync();
        await using var controller = server.RunCrdController();
        await server.Api.PostAsync(CrdPath, Crd(Group, Version("v1")));
        await server.Api.PostAsync(
            CrdPath,
            Crd(
                Group,
                Version("v1"),
                "Gadget",
                $"{{metadata: {{finalizers: [{Crds.CleanupFinalizer}]}}, spec: {{names: {{kind: Widget}}}}}}"
            )
        );
        await server.Api.PostAsync(Widgets, Custom(Api));

        await server.Api.SendAsync("DELETE", $"{CrdPath}/gadgets.{Group}");

        await Eventually.HoldsAsync(() => server.Store.Current.Find(Crds.KeyOf($"gadgets.{Group}")) is null, "it goes");
        Assert.Equal(200, (await server.Api.SendAsync("GET", $"{Widgets}/a")).Code);
    }

    [Fact]
    public async Task Garbage_collection_passes_through_definitions_and_their_objects()
    {
        const string Maps = "/api/v1/namespaces/default/configmaps";
        await using var server = await TestApiServer.StartAsync();
        await using var controller = server.RunCrdController();
        var home = await server.Api.CreateNamespaceAsync("operator");
        await server.Api.PostAsync(CrdPath, Crd(Group, Version("v1"), patch: OwnedBy(home)));
        await server.Api.PostAsync($"/apis/{Api}/namespaces/operator/widgets", Custom(Api));
        var widget = await server.Api.PostAsync(Widgets, Custom(Api));
        await server.Api.PostAsync(Maps, Custom("v1", kind: "ConfigMap"));
        await server.Api.PatchAsync($"{Maps}/a", ToJson(OwnedBy(widget)));
        Assert.False(await CollectsMapAsync());

        await server.Api.SendAsync("DELETE", "/api/v1/namespaces/operator");

        await Eventually.HoldsAsync(CollectsMapAsync, "the last dependent goes");

        static string OwnedBy(JsonObject owner) =>
            $"{{metadata: {{ownerReferences: [{{apiVersion: {owner["apiVersion"]}, kind: {owner["kind"]}, name: {owner.At("metadata.name")}, uid: '{owner.At("metadata.uid")}'}}]}}}}";

        async Task<bool> CollectsMapAsync()
        {
            foreach (var task in GarbageTask.All(server.Store.Current))
                await server.Pipeline.WriteAsync(
                    "garbage",
                    null,
                    task.Reconcile(server.Store.Current, DateTimeOffset.UtcNow, TimeSpan.Zero).Operations,
                    default
                );
            return (await server.Api.SendAsync("GET", $"{Maps}/a")).Code == 404;
        }
    }

    [Theory]
    [InlineData(
        "{rule: 'size(self) < 3', message: static, messageExpression: \"'has ' + string(size(self))\"}",
        "has 200"
    )]
    [InlineData("{rule: 'size(self) < 3', message: static, messageExpression: 'string(self[999])'}", "static")]
    [InlineData("{rule: 'size(self) < 3'}", "failed rule: size(self) < 3")]
    [InlineData("{rule: 'self.all(a, self.all(b, self.all(c, a + b + c >= 0)))'}", "cost")]
    public async Task A_failed_rule_says_why(string rule, string expected)
    {
        await using var server = await TestApiServer.StartAsync();
        await server.Api.PostAsync(
            CrdPath,
            Crd(
                Group,
                Version(
                    "v1",
                    WithSpec($"{{type: array, items: {{type: integer}}, x-kubernetes-validations: [{rule}]}}")
                )
            )
        );

        var response = await server.Api.SendAsync(
            "POST",
            Widgets,
            Custom(Api, $"spec: [{string.Join(',', Enumerable.Range(0, 200))}]")
        );

        Assert.Equal(422, response.Code);
        Assert.Contains(expected, response.Body.At("message"));
    }

    [CondaTheory("kubectl")]
    [InlineData("plaintext")]
    [InlineData("plaintext-openapiv2")]
    public async Task Kubectl_explains_a_custom_kind(string output)
    {
        await using var server = await TestApiServer.StartAsync();
        await server.Api.PostAsync(
            CrdPath,
            Crd(
                Group,
                Version(
                    "v1",
                    WithSpec(
                        "{type: object, properties: {size: {x-kubernetes-int-or-string: true, description: How large.}, any: {type: object, additionalProperties: true}, list: {type: array, nullable: true, items: {type: string}}}}"
                    )
                )
            )
        );

        var explained = await server.KubectlAsync("explain", "widgets.spec", $"--output={output}");

        Assert.Contains("How large.", explained.Output + explained.Error);
    }

    static async Task<List<string>> RestAsync(ApiWatch watch)
    {
        List<string> types = [];
        while ((await watch.NextAsync()).Type is { Length: > 0 } type)
            types.Add(type);
        return types;
    }
}
