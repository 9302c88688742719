using Orchestrator.ApiServer.Access;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.PodSecurity;

/// <summary>Tells an administrator that a role in one namespace gives more than it seems to.</summary>
public static class UnconfinedUsers
{
    const string Label = NamespacePolicy.Prefix + "enforce";

    static readonly (string Group, string Resource)[] Workloads =
    [
        ("", "pods"),
        ("apps", "deployments"),
        ("apps", "statefulsets"),
        ("apps", "daemonsets"),
        ("batch", "jobs"),
        ("batch", "cronjobs"),
    ];

    /// <summary>Null unless the user can run pods where no Pod Security level was chosen.</summary>
    /// <param name="namespace">Empty for all.</param>
    public static string? Warning(ClusterState state, Caller user, string @namespace)
    {
        var open = state
            .All<Namespace>(Namespace.KindName)
            .Where(each =>
                (@namespace.Length == 0 || each.Name == @namespace) && !each.Metadata.Labels.ContainsKey(Label)
            )
            .Select(each => each.Name)
            .Where(name =>
                Workloads.Any(kind => Authorization.Allows(state, user, new("create", kind.Group, kind.Resource, name)))
            )
            .ToList();
        if (open.Count == 0 || Authorization.Allows(state, user, RequestAttributes.Everything))
            return null;
        var which =
            open.Count == 1 ? $"namespace {open[0]} has" : $"namespace {open[0]} and {open.Count - 1} more have";
        return $"{which} no Pod Security level, so this user can take over a node with a privileged pod. To prevent it: kubectl label namespace {open[0]} {Label}=baseline";
    }
}
