using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiServer.Access;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.PodSecurity;

/// <summary>Keeps a role in one namespace from giving the nodes too, or tells an administrator that it does.</summary>
public static class UnconfinedUsers
{
    const string Label = NamespacePolicy.Prefix + "enforce";

    /// <summary>An error travels in a header.</summary>
    const int MaxViolations = 5;

    static readonly string[] Verbs = ["create", "update", "patch"];

    static readonly (string Group, string Resource)[] Workloads =
    [
        ("", "pods"),
        ("", "replicationcontrollers"),
        ("apps", "replicasets"),
        ("apps", "deployments"),
        ("apps", "statefulsets"),
        ("apps", "daemonsets"),
        ("batch", "jobs"),
        ("batch", "cronjobs"),
    ];

    /// <summary>The namespace with the level baseline; null if it has a level, or the user can run no pods there.</summary>
    /// <exception cref="ApiException">Its workloads would go on running, and could not be replaced after a failure.</exception>
    public static Namespace? Confine(ClusterState state, Caller user, Namespace home)
    {
        if (home.Metadata.Labels.ContainsKey(Label) || !RunsPods(state, user, home.Name))
            return null;
        Standard baseline = new(Level.Baseline, Standard.Latest);
        var violations =
            from kind in state.Objects.Keys
            from each in state.In<Resource>(kind, home.Name)
            where PodJson.IsIn(each) && each.Metadata.Controller() is null || each is Pod
            where (each as Pod)?.IsTerminal() != true
            from violation in baseline.Check(PodJson.Of(each))
            select $"{each.Kind.ToLowerInvariant()}/{each.Name}: {violation.Reason}";
        if (violations.Take(MaxViolations).ToList() is [_, ..] found)
            throw ApiException.BadRequest(
                $"namespace {home.Name} needs the Pod Security level baseline for this, which it violates: {string.Join("; ", found)}. "
                    + $"Remove that from the application, or trust the user with the nodes: orch label namespace {home.Name} {Label}=privileged"
            );
        var labels = new Dictionary<string, string>(home.Metadata.Labels) { [Label] = "baseline" };
        return home with { Metadata = home.Metadata with { Labels = labels } };
    }

    /// <summary>Null unless the user can run pods that Pod Security does not confine.</summary>
    /// <param name="namespace">Empty for all.</param>
    public static string? Warning(ClusterState state, Caller user, string @namespace)
    {
        var open = state
            .All<Namespace>(Namespace.KindName)
            .Where(each =>
                (@namespace.Length == 0 || each.Name == @namespace)
                && each.Metadata.Labels.GetValueOrDefault(Label) is null or "privileged"
            )
            .Select(each => each.Name)
            .Where(name => RunsPods(state, user, name))
            .ToList();
        if (open.Count == 0 || Authorization.Allows(state, user, RequestAttributes.Everything))
            return null;
        var which =
            open.Count == 1 ? $"namespace {open[0]} has" : $"namespace {open[0]} and {open.Count - 1} more have";
        return $"{which} no Pod Security level that confines pods, so this user can take over a node with a privileged pod. To prevent it: kubectl label namespace {open[0]} {Label}=baseline --overwrite";
    }

    static bool RunsPods(ClusterState state, Caller user, string @namespace) =>
        Workloads.Any(kind =>
            Verbs.Any(verb => Authorization.Allows(state, user, new(verb, kind.Group, kind.Resource, @namespace)))
        );
}
