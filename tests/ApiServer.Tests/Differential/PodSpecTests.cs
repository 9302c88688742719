using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.Testing;
using Orchestrator.Testing.Kubernetes;
using static Orchestrator.Testing.Kubernetes.ApiClient;

namespace Orchestrator.ApiServer.Tests.Differential;

/// <summary>Which pods, and which changes of them, both servers accept.</summary>
[Collection(ReferenceServerUsers.Collection)]
public sealed class PodSpecTests(ReferenceServer reference)
{
    const string Pods = "/api/v1/~/pods";
    const string Classes = "/apis/node.k8s.io/v1/runtimeclasses";
    const string Sized = """ ,"resources":{"requests":{"cpu":"100m"},"limits":{"cpu":"1","memory":"64Mi"}} """;

    [CondaFact(ReferenceApiServer.Program)]
    public async Task Pods_are_changed_alike_through_each_subresource()
    {
        await using var both = await Comparison.StartAsync(reference);
        Assert.Equal(
            201,
            (await both.SendAsync("POST", Pods, Pod("a", Sized, """ ,"schedulingGates":[{"name":"g"}] """))).Code
        );
        (string Subresource, string Spec, int Code)[] changes =
        [
            ("", """{"containers":[{"name":"c","image":"web:2"}]}""", 200),
            ("", """{"containers":[{"name":"c","command":["x"]}]}""", 422),
            ("", """{"containers":[{"name":"c","resources":{"limits":{"cpu":"2"}}}]}""", 422),
            ("", """{"hostIPC":true}""", 422),
            ("", """{"enableServiceLinks":false}""", 422),
            ("", """{"activeDeadlineSeconds":60}""", 200),
            ("", """{"activeDeadlineSeconds":90}""", 422),
            ("", """{"activeDeadlineSeconds":null}""", 422),
            ("", """{"nodeSelector":{"a":"b"}}""", 200),
            ("", """{"nodeSelector":{"a":"c"}}""", 422),
            ("", """{"schedulingGates":[{"name":"more"}]}""", 422),
            ("", """{"schedulingGates":null}""", 200),
            ("", """{"nodeSelector":{"d":"e"}}""", 422),
            ("", """{"ephemeralContainers":[{"name":"e","image":"web:1"}]}""", 422),
            (
                "/ephemeralcontainers",
                """{"ephemeralContainers":[{"name":"e","image":"web:1","targetContainerName":"c"}]}""",
                200
            ),
            ("/ephemeralcontainers", """{"ephemeralContainers":[{"name":"f","image":"web:1","stdin":true}]}""", 200),
            ("/ephemeralcontainers", """{"ephemeralContainers":[{"name":"e","image":"web:2"}]}""", 422),
            ("/ephemeralcontainers", """{"ephemeralContainers":null}""", 422),
            ("/ephemeralcontainers", """{"ephemeralContainers":[{"name":"c","image":"web:1"}]}""", 422),
            (
                "/ephemeralcontainers",
                """{"ephemeralContainers":[{"name":"g","image":"web:1","targetContainerName":"none"}]}""",
                422
            ),
            (
                "/ephemeralcontainers",
                """{"ephemeralContainers":[{"name":"g","image":"web:1","ports":[{"containerPort":1}]}]}""",
                422
            ),
            ("/resize", """{"containers":[{"name":"c","resources":{"limits":{"cpu":"2"}}}]}""", 200),
            (
                "/resize",
                """{"containers":[{"name":"c","resizePolicy":[{"resourceName":"memory","restartPolicy":"RestartContainer"}]}]}""",
                422
            ),
            ("/resize", """{"containers":[{"name":"c","resources":{"requests":{"cpu":"2"}}}]}""", 422),
            ("/resize", """{"containers":[{"name":"c","resources":{"requests":{"cpu":"3"}}}]}""", 422),
            ("/resize", """{"containers":[{"name":"c","resources":{"limits":{"cpu":null}}}]}""", 422),
            ("/resize", """{"containers":[{"name":"c","resources":{"limits":{"ephemeral-storage":"1Gi"}}}]}""", 422),
        ];
        foreach (var (subresource, spec, code) in changes)
            Assert.Equal(
                (spec, code),
                (
                    spec,
                    (
                        await both.SendAsync(
                            "PATCH",
                            $"{Pods}/a{subresource}",
                            $$"""{"spec":{{spec}}}""",
                            StrategicPatch
                        )
                    ).Code
                )
            );
        await both.SendAsync(
            "PATCH",
            $"{Pods}/a",
            """[{"op":"replace","path":"/spec/containers/0/image","value":"web:4"}]""",
            JsonPatch
        );
        await both.ReplaceAsync($"{Pods}/a/ephemeralcontainers", "{}");
        await both.ReplaceAsync($"{Pods}/a/resize", "{}");
        both.AssertSame();
    }

    [CondaFact(ReferenceApiServer.Program)]
    public async Task Pods_are_validated_alike()
    {
        await using var both = await Comparison.StartAsync(reference);
        const string Volume = """ ,"volumes":[{"name":"v","emptyDir":{}}] """;
        (string Container, string Spec, int Code)[] pods =
        [
            (
                "",
                """ ,"shareProcessNamespace":true,"hostIPC":true,"setHostnameAsFQDN":true,"os":{"name":"linux"} """,
                201
            ),
            ("", """ ,"shareProcessNamespace":true,"hostPID":true """, 422),
            ("", """ ,"hostIPC":true,"hostUsers":false """, 422),
            ("", """ ,"os":{"name":"plan9"} """, 422),
            ("", """ ,"readinessGates":[{"conditionType":"no name"}] """, 422),
            ("", """ ,"ephemeralContainers":[{"name":"e","image":"web:1"}] """, 422),
            (
                "",
                """ ,"securityContext":{"sysctls":[{"name":"vm.swappiness","value":"1"},{"name":"net/ipv4/ip_forward","value":"1"}]} """,
                201
            ),
            ("", """ ,"securityContext":{"sysctls":[{"name":"kernel.shm-","value":"1"}]} """, 422),
            ("", """ ,"hostIPC":true,"securityContext":{"sysctls":[{"name":"kernel.shmmax","value":"1"}]} """, 422),
            ("", """ ,"securityContext":{"appArmorProfile":{"type":"Localhost"}} """, 422),
            (
                "",
                """ ,"securityContext":{"fsGroupChangePolicy":"Always","supplementalGroupsPolicy":"Strict","seLinuxOptions":{}} """,
                201
            ),
            (Sized, """ ,"resources":{"limits":{"cpu":"2","memory":"1Gi"}} """, 201),
            (Sized, """ ,"resources":{"limits":{"cpu":"500m"}} """, 422),
            (Sized, """ ,"resources":{"requests":{"cpu":"50m"}} """, 422),
            ("", """ ,"resources":{"limits":{"ephemeral-storage":"1Gi"}} """, 422),
            (""" ,"securityContext":{"procMount":"Unmasked"} """, "", 422),
            (
                """ ,"resizePolicy":[{"resourceName":"cpu","restartPolicy":"RestartContainer"}] """,
                """ ,"restartPolicy":"Never" """,
                422
            ),
            (""" ,"volumeMounts":[{"name":"v","mountPath":"/v","mountPropagation":"HostToContainer"}] """, Volume, 201),
            (""" ,"volumeMounts":[{"name":"v","mountPath":"/v","mountPropagation":"Bidirectional"}] """, Volume, 422),
            (""" ,"volumeMounts":[{"name":"v","mountPath":"/v","recursiveReadOnly":"Enabled"}] """, Volume, 422),
        ];
        foreach (var (container, spec, code) in pods)
            Assert.Equal(
                (container + spec, code),
                (container + spec, (await both.SendAsync("POST", $"{Pods}?dryRun=All", Pod("a", container, spec))).Code)
            );
        both.AssertSame();
    }

    [CondaFact(ReferenceApiServer.Program)]
    public async Task A_runtime_class_is_admitted_and_applied_alike()
    {
        await using var both = await Comparison.StartAsync(reference);
        both.Projection = response =>
        {
            // The default tolerations come after those of the class here.
            var body = response.Body;
            body["spec"]?["tolerations"] = new JsonArray([
                .. body["spec"]
                    .ObjectsIn("tolerations")
                    .OrderBy(each => each.At("key"))
                    .Select(each => each.DeepClone()),
            ]);
            return body;
        };
        const string OfClass = """ ,"runtimeClassName":"$NS" """;
        Assert.Equal(403, (await both.SendAsync("POST", Pods, Pod("a", "", OfClass))).Code);
        await both.SendAsync("POST", Classes, """{"metadata":{"name":"$NS"},"handler":"No/label"}""");
        await both.SendAsync(
            "POST",
            Classes,
            """
            {"metadata":{"name":"$NS"},"handler":"runsc","overhead":{"podFixed":{"cpu":"10m"}},
             "scheduling":{"nodeSelector":{"sandbox":"yes"},"tolerations":[{"key":"sandbox","operator":"Exists"}]}}
            """
        );
        await both.SendAsync("PATCH", $"{Classes}/{both.Namespace}", """{"handler":"runc"}""", MergePatch);

        Assert.Equal("10m", (await both.SendAsync("POST", Pods, Pod("a", "", OfClass))).Body.At("spec.overhead.cpu"));
        await both.SendAsync("POST", Pods, Pod("b", "", OfClass + """ ,"overhead":{"cpu":"1m"} """));
        await both.SendAsync("POST", Pods, Pod("c", "", OfClass + """ ,"nodeSelector":{"sandbox":"no"} """));
        await both.SendAsync("POST", Pods, Pod("d", "", """ ,"overhead":{"cpu":"1m"} """));
        await both.SendAsync("DELETE", $"{Classes}/{both.Namespace}");
        both.AssertSame();
        var ours = await both.Server.Api.SendAsync("GET", $"/api/v1/namespaces/{both.Namespace}/pods/a");
        Assert.Equal("sandbox", ours.Body.At("spec.tolerations.0.key"));
    }

    static string Pod(string name, string container, string spec) =>
        $$$"""{"metadata":{"name":"{{{name}}}"},"spec":{"containers":[{"name":"c","image":"web:1"{{{container}}}}]{{{spec}}} }}""";
}
