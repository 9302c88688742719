using System.Text.Json.Nodes;
using Orchestrator.Testing;
using Orchestrator.Testing.Kubernetes;

namespace Orchestrator.ApiServer.Tests.Differential;

[Collection(ReferenceServerUsers.Collection)]
public sealed class RandomSequenceTests(ReferenceServer reference)
{
    readonly Random _random = new(Cases.Seed);

    [CondaTheory(ReferenceApiServer.Program)]
    [InlineData("apps/v1", "Deployment", "deployments")]
    [InlineData("v1", "Service", "services")]
    [InlineData("v1", "ConfigMap", "configmaps")]
    [InlineData("rbac.authorization.k8s.io/v1", "Role", "roles")]
    public async Task Creates_patches_applies_and_deletes_in_any_order_agree(
        string apiVersion,
        string kind,
        string plural
    )
    {
        await using var both = await Comparison.StartAsync(reference);
        var collection = $"{(apiVersion == "v1" ? "/api" : "/apis")}/{apiVersion}/~/{plural}";
        for (var step = 0; step < Cases.Or(60, 1000); step++)
        {
            var name = Pick("a", "b");
            var query = $"?fieldManager={Pick("one", "two", "three")}{Pick("", "", "", "", "&dryRun=All")}";
            var path = $"{collection}/{name}{query}";
            var whole = Generate(kind, name);
            (whole["apiVersion"], whole["kind"]) = (apiVersion, kind);
            var body = whole.ToJsonString();
            await (
                _random.Next(10) switch
                {
                    0 => both.SendAsync("POST", collection + query, body),
                    1 => both.SendAsync("PUT", path, body),
                    2 => both.SendAsync("PATCH", path, body, ApiClient.MergePatch),
                    3 => both.SendAsync("PATCH", path, body, ApiClient.StrategicPatch),
                    4 => both.SendAsync(
                        "PATCH",
                        path,
                        $$"""[{"op":"{{Pick("add", "remove", "replace")}}","path":"/metadata/labels/{{Pick("x", "y")}}","value":"3"}]""",
                        ApiClient.JsonPatch
                    ),
                    5 => both.SendAsync("DELETE", $"{collection}/{name}"),
                    _ => both.SendAsync("PATCH", $"{path}&force={Pick("true", "false")}", body, ApiClient.ApplyPatch),
                }
            );
            both.AssertSame($"at step {step} with ORCH_SEED={Cases.Seed}");
        }
    }

    JsonObject Generate(string kind, string name)
    {
        var metadata = Some(
            $"\"labels\":{Map()}",
            $"\"annotations\":{Map()}",
            Pick("\"finalizers\":[\"example.com/a\"]", "\"finalizers\":[]", "\"finalizers\":[]")
        );
        var rest = kind switch
        {
            "Deployment" => DeploymentSpec(),
            "Service" => ServiceSpec(),
            "ConfigMap" => $"\"data\":{Map()}{Some("\"immutable\":false", "\"binaryData\":{\"z\":\"AAE=\"}")}",
            _ => $$""" "rules":[{"apiGroups":[""],"resources":["{{Pick("pods", "secrets")}}"],"verbs":["get"]}]""",
        };
        return JsonNode.Parse($$"""{"metadata":{"name":"{{name}}"{{metadata}} },{{rest}} }""")!.AsObject(); // written above
    }

    string DeploymentSpec()
    {
        var more = Some(
            $"\"replicas\":{_random.Next(3)}",
            $"\"paused\":{Pick("true", "false")}",
            "\"minReadySeconds\":5"
        );
        var template = $$"""{"metadata":{"labels":{"app":"web"} },"spec":{{PodSpec()}} }""";
        return $$""" "spec":{"selector":{"matchLabels":{"app":"web"} },"template":{{template}}{{more}} }""";
    }

    string ServiceSpec()
    {
        var http = Some($"\"targetPort\":{Pick("8080", "\"web\"")}", "\"appProtocol\":\"http\"");
        var dns = Some("""{"name":"dns","port":53,"protocol":"UDP"}""");
        var more = Some(
            $"\"selector\":{Map()}",
            $"\"type\":\"{Pick("ClusterIP", "NodePort")}\"",
            $"\"publishNotReadyAddresses\":{Pick("true", "false")}"
        );
        return $$""" "spec":{"ports":[{"name":"http","port":80{{http}} }{{dns}}]{{more}} }""";
    }

    string PodSpec() =>
        $$"""
            {"containers":[{{Container("main")}}{{Some(Container("side"))}}]{{Some(
                $"\"enableServiceLinks\":{Pick("true", "false")}",
                $"\"nodeSelector\":{Map()}",
                Pick(""" "tolerations":[{"key":"a"}]""", """ "tolerations":[{"operator":"Exists"}]"""),
                $$""" "volumes":[{"name":"v","secret":{"secretName":"s"{{Some("\"optional\":false", "\"defaultMode\":256")}} } }]"""
            )}} }
            """;

    string Container(string name) =>
        $$"""
            {"name":"{{name}}","image":"{{Pick("web", "web:1", "web:2")}}"{{Some(
                $$""" "env":[{"name":"{{Pick("A", "B")}}","value":"{{Pick("", "1")}}"}]""",
                $$""" "resources":{"limits":{"cpu":{{Pick("0.5", "\"2000m\"")}},"memory":"{{Pick("1.5Gi", "1e9", "64Mi")}}"} }""",
                $$""" "readinessProbe":{"httpGet":{"port":80},"periodSeconds":{{Pick("0", "5")}} }""",
                """ "securityContext":{"allowPrivilegeEscalation":false,"procMount":"Default"}"""
            )}} }
            """;

    string Map() => $$"""{"{{Pick("x", "y")}}":"{{Pick("1", "2")}}"}""";

    string Pick(params string[] choices) => choices[_random.Next(choices.Length)];

    /// <summary>About half of these, each after a comma.</summary>
    string Some(params string[] parts) =>
        string.Concat(parts.Where(_ => _random.Next(2) == 0).Select(part => $",{part}"));
}
