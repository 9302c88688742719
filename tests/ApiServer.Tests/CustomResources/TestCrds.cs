using System.Text.Json.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Manifests.Text;
using Orchestrator.Model.State;
using Orchestrator.Testing.Kubernetes;

namespace Orchestrator.ApiServer.Tests.CustomResources;

/// <summary>Definitions and objects for tests, written in YAML's flow style.</summary>
static class TestCrds
{
    public const string CrdPath = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";

    public const string AnyObject = "{type: object, x-kubernetes-preserve-unknown-fields: true}";

    /// <summary>A patch that lets a definition into a group of the Kubernetes project.</summary>
    public const string Unapproved = "{metadata: {annotations: {api-approved.kubernetes.io: unapproved}}}";

    public static string ToJson(string yaml) => YamlBody.Parse(yaml)!.ToJsonString(); // none is empty

    public static string Version(string name, string schema = AnyObject, bool storage = true, string more = "") =>
        $"{{name: {name}, served: true, storage: {storage}, schema: {{openAPIV3Schema: {schema}}}, {more}}}";

    public static string WithSpec(string schema) => $"{{type: object, properties: {{spec: {schema}}}}}";

    /// <param name="patch">A merge patch for the whole definition.</param>
    public static string Crd(string group, string versions, string kind = "Widget", string patch = "{}")
    {
        var plural = $"{kind.ToLowerInvariant()}s";
        var crd = YamlBody.Parse(
            $$"""
            apiVersion: apiextensions.k8s.io/v1
            kind: CustomResourceDefinition
            metadata: {name: {{plural}}.{{group}} }
            spec: {group: {{group}}, scope: Namespaced, names: {kind: {{kind}}, plural: {{plural}} }, versions: [{{versions.ReplaceLineEndings(
                " "
            )}}]}
            """
        );
        return ApiMachinery.Patching.MergePatch.Apply(crd!.AsObject(), YamlBody.Parse(patch)).ToJsonString(); // it is an object
    }

    public static string Custom(string apiVersion, string fields = "", string name = "a", string kind = "Widget") =>
        ToJson($"{{apiVersion: {apiVersion}, kind: {kind}, metadata: {{name: {name}}}, {fields}}}");

    public static bool Has(this ApiResponse crd, string condition, string status = "True") =>
        (crd.Body["status"] as JsonObject)
            ?["conditions"]?.AsArray()
            .Any(each => each?.At("type") == condition && each.At("status") == status) == true;

    /// <summary>Runs the leader's loop for definitions, and no other, until the result is disposed.</summary>
    public static IAsyncDisposable RunCrdController(this TestApiServer server)
    {
        var stop = new CancellationTokenSource();
        var controller = server
            .Services.GetServices<ILeaderTask>()
            .Single(each => each.GetType().Name == "CrdController");
        return new Running(stop, Task.Run(() => controller.RunAsync(new Fence(), stop.Token)));
    }

    sealed class Running(CancellationTokenSource stop, Task loop) : IAsyncDisposable
    {
        public async ValueTask DisposeAsync()
        {
            await stop.CancelAsync();
            await TestApiServer.AssertCanceledAsync(loop);
            stop.Dispose();
        }
    }
}
