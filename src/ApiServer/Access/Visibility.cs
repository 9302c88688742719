using Orchestrator.ApiMachinery.Registry;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.Access;

/// <summary>Filters a response about many objects, such as the history, by what the caller may read now.</summary>
public sealed class Visibility(ClusterState state, ResourceRegistry registry, Caller caller)
{
    readonly bool _seesAll = Authorization.Allows(state, caller, new RequestAttributes("list", "*", "*"));
    readonly Dictionary<(string, string), bool> _lists = [];

    public bool Shows(ResourceKey key) =>
        Lists(key.Kind, key.Namespace)
        || (
            registry.FindByStorageName(key.Kind) is { } kind
            && Authorization.Allows(state, caller, new RequestAttributes("get", kind, key.Namespace, key.Name))
        );

    /// <summary>Rights in a namespace show nothing of a deleted namespace that had the same name.</summary>
    public bool IsOfEarlierTenant(Resource past) =>
        state.Find(new(Namespace.KindName, "", past is Namespace ? past.Name : past.Namespace)) is { } present
        && past.Metadata.CreationTimestamp < present.Metadata.CreationTimestamp
        && past.Metadata.Revision() <= state.Revision // a clock that was set back must not hide a new object
        && state.Find(past.Key)?.Metadata.Uid != past.Metadata.Uid
        && !Lists(past.Key.Kind, "");

    /// <param name="namespace">Empty for the whole cluster.</param>
    public bool Lists(string storageName, string @namespace)
    {
        if (_seesAll)
            return true;
        if (!_lists.TryGetValue((storageName, @namespace), out var allowed))
            _lists[(storageName, @namespace)] = allowed =
                registry.FindByStorageName(storageName) is { } kind
                && Authorization.Allows(state, caller, new RequestAttributes("list", kind, @namespace));
        return allowed;
    }
}
