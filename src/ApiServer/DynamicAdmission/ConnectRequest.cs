using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.ApiServer.Access;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.DynamicAdmission;

/// <summary>An exec, attach, port-forward or proxy request.</summary>
/// <param name="Resource">pods, services or nodes.</param>
/// <param name="Options">The fields of its PodExecOptions or the like.</param>
public sealed record ConnectRequest(
    string Resource,
    string Subresource,
    string Namespace,
    string Name,
    JsonObject Options
)
{
    public static ConnectRequest Exec(Contracts.ExecStart start, bool stdout = true, bool stderr = true)
    {
        var options = new JsonObject
        {
            ["stdin"] = start.Stdin,
            ["stdout"] = stdout,
            ["stderr"] = stderr,
            ["tty"] = start.Tty,
            ["container"] = start.Container,
        };
        if (!start.Attach)
            options["command"] = start.Command.ToJsonStrings();
        return new("pods", start.Attach ? "attach" : "exec", start.Namespace, start.Pod, options);
    }

    public static ConnectRequest Forward(string @namespace, string pod, IReadOnlyList<int> ports) =>
        new(
            "pods",
            "portforward",
            @namespace,
            pod,
            ports.Count == 0 ? [] : new() { ["ports"] = new JsonArray([.. ports.Select(port => (JsonNode)port)]) }
        );
}

sealed class ConnectAdmission(ClusterState state, ResourceRegistry registry, Caller caller, ConnectRequest connect)
    : AdmissionRequest(state, registry, caller, registry.FindByPlural("v1", connect.Resource)!) // it is built in
{
    public override string Operation => "CONNECT";

    public override string Namespace => connect.Namespace;

    public override string Name => connect.Name;

    public override string Subresource => connect.Subresource;

    // Going on without the change could allow more than the webhook meant to.
    public override void Accept(JsonObject shown, JsonObject patched, ResourceDefinition version)
    {
        if (!JsonNode.DeepEquals(shown, patched))
            throw ApiException.BadRequest("the options of a CONNECT request cannot be changed");
    }

    protected override Task<(JsonObject? New, JsonObject? Old)> ObjectsAsync(
        ResourceDefinition version,
        CancellationToken token
    )
    {
        var json = new JsonObject { ["kind"] = Kind.FindSubresource(Subresource)?.Kind, ["apiVersion"] = "v1" };
        foreach (
            var (name, value) in connect.Options.Where(each => each.Value?.ToJsonString() is not ("false" or "\"\""))
        )
            json[name] = value?.DeepClone();
        return Task.FromResult<(JsonObject?, JsonObject?)>((json, null));
    }
}
