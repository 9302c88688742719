using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.ServiceAccounts;

/// <summary>What every namespace has: the default ServiceAccount, and the cluster's CA in a ConfigMap.</summary>
public static class NamespaceDefaults
{
    public static bool IsOne(ResourceKey key) =>
        key
            is { Kind: PodIdentity.AccountKind, Name: PodIdentity.DefaultAccount }
                or { Kind: ConfigMap.KindName, Name: PodIdentity.RootCaConfigMap };

    public static IEnumerable<Operation> Decide(ClusterState state, string rootsPem, Ids ids)
    {
        var data = new Dictionary<string, string> { ["ca.crt"] = rootsPem };
        foreach (var home in state.All<Namespace>(Namespace.KindName).Where(each => !each.IsBeingDeleted()))
        {
            if (state.Find(new(PodIdentity.AccountKind, home.Name, PodIdentity.DefaultAccount)) is null)
                yield return new Create(
                    new Unstructured("v1", PodIdentity.AccountKind)
                    {
                        Metadata = Named(home.Name, PodIdentity.DefaultAccount),
                    }
                );
            if (state.Find<ConfigMap>(ConfigMap.KindName, home.Name, PodIdentity.RootCaConfigMap) is not { } map)
                yield return new Create(
                    new ConfigMap { Metadata = Named(home.Name, PodIdentity.RootCaConfigMap), Data = data }
                );
            else if (map.Data.GetValueOrDefault("ca.crt") != rootsPem)
                yield return new Update(map with { Data = data });
        }

        if (!TokenMount.IsEnabled(state))
            yield return new Create(new Record { Metadata = Named(null, TokenMount.Enabled.Name) });

        ObjectMeta Named(string? @namespace, string name) =>
            new()
            {
                Namespace = @namespace,
                Name = name,
                Uid = ids.Uid(),
            };
    }
}
