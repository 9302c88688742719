using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Patching;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Manifests;
using Orchestrator.Manifests.Merging;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Workloads;
using Orchestrator.Testing;
using static Orchestrator.Testing.Kubernetes.ApiClient;

namespace Orchestrator.ApiServer.Tests.Merging;

/// <summary>What <c>orch apply</c> stores, compared byte for byte with <see cref="ReleasedMerge"/>.</summary>
public sealed class ApplyPropertyTests
{
    // In these patterns, a field that ends in ? is optional, "a|b" is a choice, and lists and maps are shuffled.
    const string Container = """
        "image":"web:1|web:2","args?":["x","y"],"stdin?":false,"terminationMessagePolicy?":"File","workingDir?":null,
        "env?":[{"name":"A","value?":"1|2|"},{"name":"A|B|C","value":"3"},{"name":"D","value?":"é<"}],
        "ports?":[{"containerPort":53,"protocol?":"TCP"},{"containerPort":53,"protocol":"UDP","name?":"dns"},{"containerPort":80}],
        "resources?":{"requests?":{"cpu?":"0.5|1","memory?":"1024Mi|1e6"}},
        "readinessProbe?":{"httpGet":{"port":80,"path?":"/a"},"periodSeconds?":3}
        """;

    const string Metadata = """
        "metadata":{"name":"NAME","labels?":{"z?":"1|2","a?":"1","m?":""},"annotations?":{"y?":"1","b?":"2"}}
        """;

    const string DeploymentPattern = $$"""
        {"apiVersion":"apps/v1","kind":"Deployment",{{Metadata}},
         "spec":{"replicas?":3,"selector":{"matchLabels":{"app":"web"} },"strategy?":{"rollingUpdate?":{"maxSurge?":2} },
          "template":{"metadata":{"labels":{"app":"web","z?":"1|2","a?":"1","m?":"1"} },
           "spec":{"containers":[{"name":"a",{{Container}} },{"name":"b|c",{{Container}} }],
            "nodeSelector?":{"z?":"1","a?":"1"},"serviceAccountName?":"one|two","enableServiceLinks?":false,
            "tolerations?":[{"key":"a","operator?":"Exists"},{"key":"b"}],"imagePullSecrets?":[{"name":"a|b"}],
            "volumes?":[{"name":"v","configMap":{"name":"a|b","optional?":false} },{"name":"w","nfs":{"server":"a|b","path":"/"} }],
            "topologySpreadConstraints?":[
             {"topologyKey":"zone","maxSkew":1,"whenUnsatisfiable":"DoNotSchedule","nodeTaintsPolicy?":"Honor"},
             {"topologyKey":"zone|rack","maxSkew":2,"whenUnsatisfiable":"ScheduleAnyway"}] } } } }
        """;

    const string ServicePattern = $$"""
        {"apiVersion":"v1","kind":"Service",{{Metadata}},
         "spec":{"type":"NodePort","selector?":{"z?":"1","a?":"1|2"},"publishNotReadyAddresses?":true,
          "ports":[{"name":"tcp","port":53,"protocol?":"TCP"},{"name":"udp","port":53,"protocol":"UDP"},{"name":"web","port":80,"targetPort?":8080}] } }
        """;

    const string RolePattern = $$"""
        {"apiVersion":"rbac.authorization.k8s.io/v1","kind":"Role",{{Metadata}},
         "rules?":[{"apiGroups":[""],"resources":["pods","secrets"],"verbs":["get","list"],"resourceNames?":null}] }
        """;

    readonly Random _random = new(Cases.Seed);

    [Theory]
    [InlineData("/apis/apps/v1/namespaces/default/deployments", DeploymentPattern)]
    [InlineData("/api/v1/namespaces/default/services", ServicePattern)]
    [InlineData("/apis/rbac.authorization.k8s.io/v1/namespaces/default/roles", RolePattern)]
    public async Task Applies_between_kubectls_writes_store_what_the_release_stored(string path, string pattern)
    {
        await using var server = await TestApiServer.StartAsync();
        var (patched, unchanged) = (0, 0);
        for (var run = Cases.Or(12, 300); run > 0; run--)
        {
            var (shape, url) = (JsonNode.Parse(pattern.Replace("NAME", $"o{run}")), $"{path}/o{run}");
            var manifest = Vary(shape)!.ToJsonString();
            await (run % 2 == 0 ? server.OrchApplyAsync(manifest) : (Task)server.Api.PostAsync(path, manifest));
            for (var step = 0; step < 10; step++)
            {
                if (_random.Next(3) == 0)
                {
                    var type = Pick(StrategicPatch, Testing.Kubernetes.ApiClient.MergePatch, ApplyPatch);
                    var query = type == ApplyPatch ? "?fieldManager=other&force=true" : "";
                    var response = await server.Api.SendAsync("PATCH", url + query, Vary(shape)!.ToJsonString(), type);
                    patched += response.Code == 200 ? 1 : 0;
                }

                manifest = Pick(manifest, Vary(shape)!.ToJsonString());
                unchanged += await CompareAsync(server, manifest) ? 0 : 1;
            }
        }

        Assert.True(patched > 5 && unchanged > 5, $"{patched} patches, {unchanged} applies without a change");
    }

    /// <summary>The release added such an element again at each apply, and so restarted the pods.</summary>
    [Fact]
    public void An_element_without_a_key_is_applied_once_and_can_be_removed()
    {
        var manifest = With("""{"name":""},{"name":"a"}""");
        var live = Assert.IsType<ToCreate>(Apply.Decide(manifest, null)).Resource;
        Assert.IsType<Unchanged>(Apply.Decide(manifest, live));

        var updated = Assert.IsType<ToUpdate>(Apply.Decide(With("""{"name":"a"}"""), live)).Resource;
        Assert.Equal("a", Assert.Single(((Model.Pods.Pod)updated).Spec.ImagePullSecrets).Name);

        static ManifestObject With(string secrets)
        {
            var text = $$"""
                {"apiVersion":"v1","kind":"Pod","metadata":{"name":"web"},
                 "spec":{"containers":[{"name":"a","image":"a"}],"imagePullSecrets":[{{secrets}}]} }
                """;
            return Assert.Single(ManifestReader.Read([new("pod.json", text)]).Objects);
        }
    }

    [Fact]
    public void Nulls_and_names_of_directives_are_data_in_a_custom_resource()
    {
        for (var run = Cases.Or(3000, 100_000); run > 0; run--)
        {
            var (last, manifest, live) = (AnyObject(3), AnyObject(3), AnyObject(3));
            Assert.Equal(
                ReleasedMerge.Merge(last, manifest, live, typeof(Unstructured))!.ToJsonString(),
                ThreeWayPatch.Apply(last, manifest, live, record: null).ToJsonString()
            );
        }
    }

    [Fact]
    public void An_immutable_field_has_changed_exactly_if_its_json_has()
    {
        (string From, string To)[] edits =
        [
            ("web:1", "web:3"),
            ("\"z\"", "\"y\""),
            ("1Gi", "1073741824"),
            ("UDP", "SCTP"),
            (":80", ":81"),
            ("\"x\"", "\"x\",\"x\""),
            ("\"path\":\"/a\"", "\"path\":null"),
        ];
        for (var run = Cases.Or(30, 1000); run > 0; run--)
        {
            var read = (Deployment)
                Read(Vary(JsonNode.Parse(DeploymentPattern.Replace("NAME", "a")))!.ToJsonString()).Resource;
            var json = Encoding.UTF8.GetString(
                ModelJson.EncodeDeclared(new Job { Spec = new() { Template = read.Spec.Template } })
            );
            foreach (var (from, to) in edits)
                Assert.Equal(json.Contains(from), Apply.Fixed(Decode(json.Replace(from, to)), Decode(json)).Any());
        }

        static Resource Decode(string json) => ModelJson.DecodeResource(Encoding.UTF8.GetBytes(json));
    }

    [Fact]
    public async Task An_apply_reports_the_problem_of_each_object_once_and_writes_nothing()
    {
        await using var server = await TestApiServer.StartAsync();
        await server.OrchApplyAsync(Secret("a", "one"), Secret("b", "one"));
        await server.Api.PatchAsync(
            "/api/v1/namespaces/default/secrets/a",
            $$"""{"metadata":{"annotations":{"{{Apply.LastApplied}}":"not JSON"} } }"""
        );
        var revision = server.Store.Current.Revision;

        var rejected = await Assert.ThrowsAsync<RejectedException>(() =>
            server.OrchApplyAsync(Secret("a", "one"), Secret("b", "two"), Secret("c", "one"))
        );

        Assert.Equal([(0, ""), (1, "type")], rejected.Problems.Select(each => (each.Index, each.Path)));
        Assert.Contains(Apply.LastApplied, rejected.Message);
        Assert.Equal(revision, server.Store.Current.Revision);

        static string Secret(string name, string type) =>
            $$"""{"apiVersion":"v1","kind":"Secret","metadata":{"name":"{{name}}"},"type":"{{type}}"}""";
    }

    /// <returns>Whether the manifest changes the object.</returns>
    static async Task<bool> CompareAsync(TestApiServer server, string json)
    {
        var manifest = Read(json);
        var live = server.Store.Current.Find(manifest.Resource.Key)!;
        var expected = ReleasedMerge.Applied(manifest, live);
        var update = Apply.Decide(manifest, live) as ToUpdate;
        Assert.Equal(Text(expected), Text(update?.Resource ?? live));

        var invalid = new Manifests.Validation.ObjectRules(Namespaced: true).CheckUpdate(expected, live);
        if (invalid.Count > 0)
        {
            var rejected = await Assert.ThrowsAsync<RejectedException>(() => server.OrchApplyAsync(json));
            Assert.Equal(invalid, rejected.Problems.Select(each => (each.Path, each.Message)));
            return true;
        }

        var outcome = await server.OrchApplyAsync(json);
        Assert.Equal(ModelJson.Same(expected, live), outcome.Decision.Operations.Count == 0);
        Assert.True(live is Model.Services.Service || expected.SameSpecAs(outcome.Stored[0]!)); // admission adds node ports
        return update is not null;
    }

    static ManifestObject Read(string json)
    {
        var read = ManifestReader.ReadJson("test", Encoding.UTF8.GetBytes(json));
        Assert.Empty(read.Problems);
        return read.Objects[0];
    }

    static string Text(Resource resource) => Encoding.UTF8.GetString(ModelJson.Encode(resource));

    JsonNode? Vary(JsonNode? pattern) =>
        pattern switch
        {
            JsonObject fields => new JsonObject(
                Shuffled(fields)
                    .Where(each => !each.Key.EndsWith('?') || _random.Next(3) > 0)
                    .Select(each => KeyValuePair.Create(each.Key.TrimEnd('?'), Vary(each.Value)))
            ),
            JsonArray items => new JsonArray([.. Shuffled(items).Skip(_random.Next(items.Count)).Select(Vary)]),
            _ => JsonValues.TextOf(pattern) is { } text ? Pick(text.Split('|')) : pattern?.DeepClone(),
        };

    JsonObject AnyObject(int depth) =>
        new(
            Shuffled(["a", "b", "$patch", "$$patch", "$value", "$retainKeys", "$setElementOrder/a"])
                .Take(_random.Next(6))
                .Select(name => KeyValuePair.Create(name, AnyValue(depth - 1)))
        );

    JsonNode? AnyValue(int depth) =>
        _random.Next(depth > 0 ? 6 : 2) switch
        {
            0 => null,
            1 => Pick<JsonNode>("delete", "replace", 1),
            2 => new JsonArray(AnyValue(depth - 1)),
            _ => AnyObject(depth),
        };

    IEnumerable<T> Shuffled<T>(IEnumerable<T> items) => items.OrderBy(_ => _random.Next());

    T Pick<T>(params T[] choices) => choices[_random.Next(choices.Length)];
}
