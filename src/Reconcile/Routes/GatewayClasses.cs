using System.Text.Json.Nodes;
using Orchestrator.Model.Gateways;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Routes;

/// <summary>The GatewayClass that tools look for before they create a Gateway.</summary>
public static class GatewayClasses
{
    public const string Kind = $"GatewayClass.{ControllerSwitches.GatewayApi}";

    /// <summary>Whether the built-in class should exist. An old CRD may lack its version.</summary>
    internal static bool IsWanted(ClusterState state) =>
        ControllerSwitches.IsOn(state, ControllerSwitches.GatewayApi)
        && (
            state.Find(Crds.KeyOf($"gatewayclasses.{ControllerSwitches.GatewayApi}")) is not Unstructured crd
            || (
                crd.Metadata.DeletionTimestamp is null
                && (crd.Field("spec")?.Field("versions")).Items().Any(each => each.Text("name") == "v1")
            )
        );

    internal static Unstructured Own() =>
        new Unstructured($"{ControllerSwitches.GatewayApi}/v1", "GatewayClass")
        {
            Metadata = new() { Name = Gateway.OwnClass },
        }.WithField("spec", new JsonObject { ["controllerName"] = RouteParentStatus.Controller });

    internal static IEnumerable<UpdateStatus> Updates(ClusterState state, DateTimeOffset now) =>
        from each in state.All<Unstructured>(Kind)
        where each.Field("spec")?.Text("controllerName") == RouteParentStatus.Controller
        let verdict = VerdictOn(state, each)
        let update = new StatusEditor(each)
            .Set(GatewayStatus.Accepted, verdict.Reason == GatewayStatus.Accepted, verdict.Reason, verdict.Message, now)
            .Update
        where update is not null
        select update;

    static (string Reason, string Message) VerdictOn(ClusterState state, Unstructured gatewayClass) =>
        !ControllerSwitches.IsOn(state, ControllerSwitches.GatewayApi)
            ? ("Unsupported", "the built-in controller is disabled")
        : gatewayClass.Name != Gateway.OwnClass
            ? ("Unsupported", $"the ingress serves only the class {Gateway.OwnClass}")
        : gatewayClass.Field("spec")?.Field("parametersRef") is not null
            ? ("InvalidParameters", "the ingress takes no parameters")
        : (GatewayStatus.Accepted, "served by the built-in ingress");
}
