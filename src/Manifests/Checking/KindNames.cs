using Orchestrator.ApiMachinery.Registry;
using Orchestrator.Model;

namespace Orchestrator.Manifests.Checking;

/// <summary>What is said of a kind that is not there.</summary>
public static class KindNames
{
    /// <summary>
    /// Custom kinds that charts bring along and that nothing here asks for. What raises an alarm is not among them, such as a PrometheusRule: nobody should believe that it is in force.
    /// </summary>
    static readonly string[] WithoutEffect = ["GatewayClass", "PodMonitor", "ServiceMonitor"];

    /// <summary>Whether objects of a kind that is not there are left out with a warning, and not refused.</summary>
    public static bool IsLeftOut(string name) => WithoutEffect.Contains(name, StringComparer.Ordinal);

    /// <summary>Kinds that released programs accepted in any version, without storing them.</summary>
    public static bool WasLeftOut(string name) =>
        name is "ClusterRole" or "ClusterRoleBinding" or "CustomResourceDefinition" or "IngressClass" or "Role" or "RoleBinding" or "ServiceAccount";

    /// <summary>Whether a manifest may hold one.</summary>
    public static bool IsUserWritten(ResourceDefinition kind) => kind.Kind == Model.Workloads.ControllerRevision.KindName
        || (Kinds.Find(kind.ApiVersion, kind.Kind)?.UserWritten ?? kind.Verbs.Contains("update"));

    public static string Unknown(string name, ResourceRegistry registry)
    {
        var near = Spelling.Nearest(name, registry.All.Where(IsUserWritten).Select(each => each.Kind).Distinct().Concat(WithoutEffect));
        return $"unknown kind {name}{(near is null ? "" : $"; did you mean {near}?")}";
    }
}
