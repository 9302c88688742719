using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.ApiServer.Admission;
using Orchestrator.Manifests;
using Orchestrator.Model.Certificates;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Gateways;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Values;
using Orchestrator.Reconcile.Services;

namespace Orchestrator.ApiServer.CustomResources;

/// <summary>Validates the switches of our controllers for other projects' kinds, and warns of what those that are on do not implement.</summary>
sealed class BuiltInControllerAdmission : IAdmissionPlugin
{
    public WriteStep Validate(Draft draft, WriteStep write)
    {
        if (write is not { Operation: Create or Update, Resource: { } resource })
            return write;
        if (resource is ConfigMap switches && switches.Key == ControllerSwitches.Key)
            draft.Problems.AddRange(
                Check(draft.State, switches)
                    .Select(each => new WriteProblem(write.Index, each.Path, each.Message) { Key = write.Key })
            );
        if (
            MetalLb.WarningsOf(draft.State, resource).Take(InputLimits.MaxProblems).ToList() is [_, ..] ignored
            && ControllerSwitches.IsOn(draft.State, ControllerSwitches.MetalLb)
        )
            return write with { Warnings = [.. write.Warnings, .. ignored] };
        if (resource is Unstructured other && IsOtherRouteOfOurs(draft.State, other))
            return write with { Warnings = [.. write.Warnings, .. WarningsOf(other)] };
        if (
            SourceForm.SpecOf(resource) is not { } spec
            || draft.Registry.FindFor(resource) is not { Custom: not null } defined
            || draft.Registry.BuiltIn.FindByStorageName(resource.Key.Kind) is not { } own
            || !ControllerSwitches.IsOn(draft.State, own.Group)
            || !IsOurs(draft.State, resource)
        )
            return write;
        var warnings = spec.WhyUnsupported() is { } why
            ? [why]
            : RecordProjection
                .Of(SourceForm.JsonOf(resource), own, defined.Schema.Structural)
                .Ignored.Select(path => $"{path}: is stored but has no effect here");
        return write with { Warnings = [.. write.Warnings, .. warnings] };
    }

    static IEnumerable<string> WarningsOf(Unstructured route) =>
        route.Key.Kind == GrpcRoutes.StorageName
            ? GrpcRoutes.Problems(route)
            : [$"kind: a {route.Kind} has no effect on a Gateway of class {Gateway.OwnClass}"];

    // A GRPCRoute is ours too while its Gateway is still to come.
    static bool IsOtherRouteOfOurs(ClusterState state, Unstructured resource) =>
        resource.ApiVersion.StartsWith($"{ControllerSwitches.GatewayApi}/", StringComparison.Ordinal)
        && ControllerSwitches.IsOn(state, ControllerSwitches.GatewayApi)
        && SourceForm.JsonOf(resource)["spec"] is var spec
        && spec.ObjectsIn("parentRefs")
            .Append(spec.Child("parentRef"))
            .Any(parent =>
                parent is not null
                && (
                    state
                        .Find<Gateway>(
                            Gateway.KindName,
                            parent.Child("namespace").AsString() ?? resource.Namespace,
                            parent.StringIn("name")
                        )
                        ?.IsOurs
                    ?? resource.Key.Kind == GrpcRoutes.StorageName
                )
            );

    static bool IsOurs(ClusterState state, Resource resource) =>
        resource switch
        {
            Gateway gateway => gateway.IsOurs,
            HttpRoute route => route.Spec.ParentRefs.Any(parent =>
                state.Find<Gateway>(Gateway.KindName, parent.Namespace ?? route.Namespace, parent.Name)?.IsOurs != false
            ),
            _ => resource is not Challenge,
        };

    static IEnumerable<(string Path, ErrorMessage Message)> Check(ClusterState state, ConfigMap switches)
    {
        if (switches.BinaryData.Count > 0)
            yield return ("binaryData", "is not read; use data");
        foreach (var (group, value) in switches.Data)
        {
            if (!ControllerSwitches.Groups.Contains(group))
                yield return ($"data.{group}", $"is not one of {string.Join(", ", ControllerSwitches.Groups)}");
            else if (value is not (ControllerSwitches.Enabled or ControllerSwitches.Disabled))
                yield return (
                    $"data.{group}",
                    $"must be {ControllerSwitches.Enabled} or {ControllerSwitches.Disabled}"
                );
        }
    }
}
