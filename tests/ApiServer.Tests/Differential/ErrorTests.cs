using System.Text.RegularExpressions;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.Testing;
using Orchestrator.Testing.Kubernetes;
using static Orchestrator.ApiServer.Tests.Samples;
using static Orchestrator.Testing.Kubernetes.ApiClient;

namespace Orchestrator.ApiServer.Tests.Differential;

[Collection(ReferenceServerUsers.Collection)]
public sealed partial class ErrorTests(ReferenceServer reference)
{
    const string Maps = "/api/v1/~/configmaps";

    [CondaFact(ReferenceApiServer.Program)]
    public async Task Invalid_objects_get_upstreams_causes()
    {
        await using var both = await Comparison.StartAsync(reference);
        both.Detail = Causes;
        foreach (var (collection, created, patches) in CaseFile.Read("invalid"))
        {
            var response = await both.SendAsync("POST", collection, created.ToJsonString());
            foreach (var patch in patches)
                response = await both.SendAsync(
                    "PATCH",
                    $"{collection}/{created.At("metadata.name")}",
                    patch,
                    MergePatch
                );
            Assert.True(response.Code == 422, response.Text);
        }

        both.AssertSame();
    }

    [CondaFact(ReferenceApiServer.Program)]
    public async Task Other_failures_have_upstreams_messages()
    {
        await using var both = await Comparison.StartAsync(reference);
        both.Detail = response =>
            $"{response.Body["message"]} {Causes(response)} {string.Join(' ', response.Warnings)}";
        const string Repeated = "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: b\n  name: b\n";
        await both.SendAsync("GET", $"{Maps}/a");
        await both.SendAsync("GET", "/apis/apps/v1/~/deployments/a");
        await both.SendAsync("GET", $"{Maps}?fieldSelector=data.key=1");
        await both.SendAsync("POST", "/api/v1/namespaces/none/configmaps", ConfigMap("a"));
        await both.SendAsync("PATCH", $"{Maps}/a?fieldManager=one", ConfigMap("a"), ApplyPatch);
        await both.SendAsync("PATCH", $"{Maps}/a?fieldManager=two", ConfigMap("a", "2"), ApplyPatch);
        await both.SendAsync("PATCH", $"{Maps}/a", ConfigMap("a"), ApplyPatch);
        await both.SendAsync("POST", Maps, ConfigMap("a"));
        await both.SendAsync("PUT", $"{Maps}/a", ConfigMap("a", "3"));
        await both.SendAsync("PATCH", $"{Maps}/a?fieldManager=two", ConfigMap("a", "2"), ApplyPatch);
        await both.SendAsync("PUT", $"{Maps}/a", ConfigMap("a", metadata: ""","resourceVersion":"$OLDRV" """));
        await both.SendAsync("PUT", $"{Maps}/a", ConfigMap("b"));
        await both.SendAsync("POST", Maps, ConfigMap("b", metadata: ""","namespace":"other" """));
        await both.SendAsync(
            "POST",
            $"{Maps}?fieldValidation=Strict",
            """{"z":1,"metadata":{"name":"b","name":"b"},"dta":{}}"""
        );
        await both.SendAsync("POST", $"{Maps}?fieldValidation=Strict", Repeated, "application/yaml");
        await both.SendAsync("POST", $"{Maps}?dryRun=All", Repeated, "application/yaml");
        await both.SendAsync("PATCH", $"{Maps}/b?fieldManager=one&fieldValidation=Strict", Repeated, ApplyPatch);
        await both.SendAsync("POST", "/api/v1/~/pods", Pod("a", ""","runtimeClassName":"none" """));
        await both.SendAsync("DELETE", "/api/v1/namespaces/default");
        both.AssertSame();
    }

    // Without the Go structs that upstream prints, and its diffs of them.
    static string Causes(ApiResponse response) =>
        string.Join(
            "; ",
            response
                .Body["details"]
                .ObjectsIn("causes")
                .Select(each => $"{each["reason"]} {each["field"]} {Structs().Replace(each.StringIn("message"), "")}")
                .Order(StringComparer.Ordinal)
        );

    [GeneratedRegex(@"\{.*\}|\n@@.*", RegexOptions.Singleline)]
    private static partial Regex Structs();
}
