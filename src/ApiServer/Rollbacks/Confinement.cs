using Orchestrator.ApiServer.PodSecurity;
using Orchestrator.ApiServer.Rbac;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Policies;

namespace Orchestrator.ApiServer.Rollbacks;

/// <summary>What confines a namespace and its users is an administrator's decision, which no rollback or restore undoes.</summary>
public static class Confinement
{
    /// <summary>An earlier version of an object, confined as the live one is.</summary>
    public static Resource Keep(Resource past, Resource live)
    {
        if (UserBindings.OwnerUidOf(live) is { } uid)
            return UserBindings.OwnedBy(past, uid);
        if (live is not Namespace)
            return past;
        var (then, now) = (past.Metadata, live.Metadata);
        var isLower = new NamespacePolicy(then.Labels).Enforce.Level < new NamespacePolicy(now.Labels).Enforce.Level;
        return past with
        {
            Metadata = then with
            {
                Annotations = WithLive(then.Annotations, now.Annotations, NamespaceIsolation.Prefix),
                Labels = isLower ? WithLive(then.Labels, now.Labels, NamespaceIsolation.PodSecurityLabel) : then.Labels,
            },
        };
    }

    static Dictionary<string, string> WithLive(
        IReadOnlyDictionary<string, string> past,
        IReadOnlyDictionary<string, string> live,
        string prefix
    ) =>
        past.Where(each => !each.Key.StartsWith(prefix, StringComparison.Ordinal))
            .Concat(live.Where(each => each.Key.StartsWith(prefix, StringComparison.Ordinal)))
            .ToDictionary();
}
