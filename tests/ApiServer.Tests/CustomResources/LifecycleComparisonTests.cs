using Orchestrator.ApiServer.Tests.Differential;
using Orchestrator.Testing;
using Orchestrator.Testing.Kubernetes;
using static Orchestrator.ApiServer.Tests.CustomResources.TestCrds;

namespace Orchestrator.ApiServer.Tests.CustomResources;

/// <summary>Sequences of requests for custom resources and their definitions, here and in kube-apiserver.</summary>
[Collection(ReferenceServerUsers.Collection)]
public sealed class LifecycleComparisonTests(ReferenceServer reference)
{
    const string Workload = """
        {type: object, properties: {
          spec: {type: object, properties: {
            size: {type: integer, default: 1}, color: {type: string},
            id: {type: string, x-kubernetes-validations: [{rule: self == oldSelf, messageExpression: "'was ' + oldSelf"}], maxLength: 9},
            tags: {type: array, x-kubernetes-list-type: set, items: {type: string}},
            selector: {type: object, x-kubernetes-map-type: atomic, additionalProperties: {type: string}},
            ports: {type: array, maxItems: 9, x-kubernetes-list-type: map, x-kubernetes-list-map-keys: [name], items: {type: object, required: [name],
              properties: {name: {type: string}, port: {type: integer, x-kubernetes-validations: [{rule: self >= oldSelf}]}}}}}},
          status: {type: object, properties: {size: {type: integer}, selector: {type: string}}}}}
        """;

    const string Features = """
        subresources: {status: {}, scale: {specReplicasPath: .spec.size, statusReplicasPath: .status.size, labelSelectorPath: .status.selector}},
        selectableFields: [{jsonPath: .spec.color}, {jsonPath: .spec.size}],
        additionalPrinterColumns: [{name: Size, type: integer, jsonPath: .spec.size}, {name: Tags, type: string, jsonPath: .spec.tags, priority: 1},
          {name: Web, type: string, jsonPath: '.spec.ports[?(@.name=="web")].port'}, {name: Ninth, type: string, jsonPath: '.spec.tags[8]'}]
        """;

    [CondaFact(ReferenceApiServer.Program)]
    public async Task Every_method_is_routed_alike_on_every_form_of_path()
    {
        const string Api = "paths.example.com/v1";
        await using var both = await StartAsync(Crd("paths.example.com", Version("v1", Workload, more: Features)));
        (string, string)[] kinds =
        [
            ($"/apis/{Api}/~/widgets", Custom(Api, "spec: {}")),
            ("/api/v1/~/secrets", """{"metadata":{"name":"a"}}"""),
        ];
        foreach (var (collection, body) in kinds)
        {
            foreach (var tail in (string[])["", "/", "/a", "/a/", "/a/status", "/a/other"])
            {
                await both.SendAsync("POST", collection + tail, body);
                await both.SendAsync("POST", collection, body);
                await both.SendAsync("GET", collection + tail);
                await both.SendAsync("PUT", collection + tail, body);
                await PatchAsync(both, collection + tail, "{}");
                await both.SendAsync("DELETE", collection + tail);
            }
        }

        both.AssertSame();
        // The name in the path is the one that was authorized.
        var other = await both.Server.Api.SendAsync("POST", $"/apis/{Api}/namespaces/default/widgets/b", Custom(Api));
        Assert.Equal(400, other.Code);
    }

    [CondaFact(ReferenceApiServer.Program)]
    public async Task Objects_and_subresources_are_written_and_read_alike()
    {
        const string Api = "verbs.example.com/v1",
            All = $"/apis/{Api}/~/widgets",
            One = $"{All}/a";
        await using var both = await StartAsync(
            Crd(
                "verbs.example.com",
                Version("v1", Workload, more: Features),
                patch: "{spec: {names: {listKind: Widgets, singular: one, shortNames: [wd], categories: [all]}}}"
            )
        );

        await ApplyAsync(
            "one",
            "spec: {id: a, tags: [a], selector: {a: b}, ports: [{name: web, port: 80}]}, status: {size: 5}"
        );
        await ApplyAsync("two", "spec: {tags: [b], ports: [{name: dns, port: 53}]}");
        await ApplyAsync("two", "spec: {selector: {c: d}}");
        await ApplyAsync("two&force=true", "spec: {selector: {c: d}, color: red}");
        await ApplyAsync("one", "spec: {id: b}");
        await both.SendAsync(
            "PATCH",
            $"{One}/status?fieldManager=operator",
            Custom(Api, "spec: {color: blue}, status: {selector: a=b}"),
            ApiClient.ApplyPatch
        );
        await PatchAsync(both, One, "{spec: {ports: [{name: new, port: 1}, {name: web, port: 79}]}}");
        await PatchAsync(both, One, "{metadata: {labels: {a: b}}, status: {size: 9}}");
        await PatchAsync(both, $"{One}?fieldValidation=Strict", "{spec: {other: 1}}");
        await PatchAsync(both, One, "{spec: {other: 1}}");
        await PatchAsync(both, $"{One}/status", "{spec: {size: 9}, status: {size: 2}}");
        await PatchAsync(both, $"{One}/status", "{status: {selector: 1}}");
        await PatchAsync(both, One, "{spec: {size: -1}}");
        await PatchAsync(both, $"{One}/scale", "{spec: {replicas: 3}}");
        await both.ReplaceAsync($"{One}/scale", ToJson("{spec: {replicas: 4}}"));
        await both.ReplaceAsync(One, "{}");
        await both.SendAsync("PUT", One, Custom(Api));
        await both.SendAsync("PATCH", One, "{}", ApiClient.StrategicPatch);
        await both.SendAsync("POST", All, Custom(Api, "spec: {}", "b"));
        foreach (
            var query in new[]
            {
                "limit=1",
                "fieldSelector=spec.color=red",
                "fieldSelector=spec.size=1,spec.color=",
                "fieldSelector=spec.id=a",
            }
        )
            await both.SendAsync("GET", $"{All}?{query}");
        await both.SendAsync("GET", All, accept: "application/json;as=Table;g=meta.k8s.io;v=v1");
        await both.UntilAsync($"/apis/{Api}", discovery => discovery.Code == 200);
        await both.SendAsync("GET", $"/apis/{Api}");
        await both.SendAsync("DELETE", One);
        await both.SendAsync("DELETE", All);
        both.AssertSame();

        Task ApplyAsync(string manager, string fields) =>
            both.SendAsync("PATCH", $"{One}?fieldManager={manager}", Custom(Api, fields), ApiClient.ApplyPatch);
    }

    [CondaFact(ReferenceApiServer.Program)]
    public async Task Versions_and_a_stricter_schema_apply_to_stored_objects_alike()
    {
        const string Group = "versions.example.com",
            Definition = $"{CrdPath}/widgets.{Group}";
        const string Stricter = """
            {type: object, properties: {status: {type: string}, spec: {type: object, properties: {
              a: {type: string, maxLength: 1}, b: {type: integer}, added: {type: string, default: new}, list: {type: array, items: {type: integer, minimum: 5}}}}}}
            """;
        await using var both = await StartAsync(Crd(Group, Version("v1beta1")));
        await using var controller = both.Server.RunCrdController();
        await both.SendAsync(
            "POST",
            $"/apis/{Group}/v1beta1/~/widgets",
            Custom($"{Group}/v1beta1", "spec: {a: long, list: [1]}, status: first")
        );
        await PatchAsync(both, In("v1beta1"), "{status: second}");
        await both.UntilAsync(Definition, crd => crd.Has("Established"));

        await PatchAsync(both, Definition, "{spec: {scope: Cluster, names: {kind: Other}}}");
        await SetVersionsAsync(Version("v1"));
        await SetVersionsAsync(
            $"{Version("v1beta1", Stricter, storage: false, "deprecated: true")}, {Version("v1", Stricter)}"
        );
        await both.UntilAsync(In("v1"), read => read.Code == 200);
        await both.SendAsync("GET", In("v1beta1"));
        foreach (var patch in new[] { "{}", "{}", "{spec: {b: 1}}", "{spec: {a: longer}}", "{spec: {list: [1, 5]}}" })
            await PatchAsync(both, In("v1"), patch);
        await PatchAsync(both, In("v1beta1"), "{spec: {b: 2}}");
        await both.UntilAsync($"/apis/{Group}", group => group.Body.At("preferredVersion.version") == "v1");

        await PatchAsync(both, $"{Definition}/status", "{status: {storedVersions: [v1]}}");
        await SetVersionsAsync(Version("v1", Stricter));
        await both.UntilAsync(In("v1beta1"), read => read.Code == 404);
        await both.SendAsync("GET", In("v1"));
        both.AssertSame();

        static string In(string version) => $"/apis/{Group}/{version}/~/widgets/a";

        Task SetVersionsAsync(string versions) => PatchAsync(both, Definition, $"{{spec: {{versions: [{versions}]}}}}");
    }

    [CondaFact(ReferenceApiServer.Program)]
    public async Task A_deleted_definition_waits_for_finalizers_and_frees_its_names()
    {
        const string Group = "names.example.com",
            First = $"{CrdPath}/widgets.{Group}",
            Second = $"{CrdPath}/gadgets.{Group}",
            All = $"/apis/{Group}/v1/~/widgets";
        await using var both = await StartAsync(Crd(Group, Version("v1")));
        await using var controller = both.Server.RunCrdController();
        await both.SendAsync("POST", CrdPath, Crd(Group, Version("v1"), "Gadget", "{spec: {names: {kind: Widget}}}"));
        await both.UntilAsync(Second, crd => crd.Has("NamesAccepted", "False"));
        await both.SendAsync("GET", Second);
        await both.SendAsync("POST", All, Custom($"{Group}/v1"));
        await PatchAsync(both, $"{All}/a", "{metadata: {finalizers: [example.com/hold]}}");

        await both.SendAsync("DELETE", First);
        await both.UntilAsync($"{All}/a", held => held.Body.At("metadata.deletionTimestamp") is not null);
        await both.SendAsync("GET", First);
        await both.SendAsync("POST", All, Custom($"{Group}/v1", name: "late"));
        both.AssertSame();

        // The real server looks for the last object only every five seconds.
        var api = both.Server.Api;
        await api.PatchAsync(
            $"{All}/a".Replace("~", $"namespaces/{both.Namespace}"),
            ToJson("{metadata: {finalizers: null}}")
        );
        await Eventually.HoldsAsync(
            async () => (await api.SendAsync("GET", Second)).Has("Established"),
            "the names pass on"
        );
        Assert.Equal(404, (await api.SendAsync("GET", First)).Code);
        Assert.Equal("[]", (await api.GetAsync($"/apis/{Group}/v1/gadgets"))["items"]?.ToJsonString());
    }

    static Task<ApiResponse> PatchAsync(Comparison both, string path, string yaml) =>
        both.SendAsync("PATCH", path, ToJson(yaml), ApiClient.MergePatch);

    async Task<Comparison> StartAsync(string crd)
    {
        var both = await Comparison.StartAsync(reference);
        await both.DefineAsync(crd);
        both.Detail = CrdComparisons.CausesAndWarnings;
        return both;
    }
}
