using Orchestrator.ApiMachinery.Selectors;
using Orchestrator.ApiServer.Access;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.Documents;

/// <summary>The objects that a list or a watch asks for.</summary>
/// <param name="namespace">Empty for all.</param>
/// <param name="labels">Null for any.</param>
sealed class ObjectFilter(
    ObjectCodec codec,
    string @namespace,
    Func<IReadOnlyDictionary<string, string>, bool>? labels,
    FieldSelector fields
)
{
    readonly string _namespace = codec.Served.Namespaced ? @namespace : "";

    public string StorageName { get; } = codec.Served.StorageName;

    /// <summary>Set for a read that reaches into the past, where a namespace may have had another tenant.</summary>
    public Visibility? Past { get; set; }

    public bool HasSelector => labels is not null || !fields.IsEmpty;

    public bool Takes(Resource resource) =>
        MayTake(resource) && (fields.IsEmpty || fields.Matches(resource, each => codec.Present(each)));

    /// <summary>The objects that <see cref="From"/> may have to present to match their fields.</summary>
    public IEnumerable<Resource> Examined(ClusterState state) =>
        fields.IsEmpty ? [] : Candidates(state, null).Where(MayTake);

    /// <summary>By all but the field selector.</summary>
    public bool MayTake(Resource resource) =>
        resource.Key.Kind == StorageName
        && (_namespace.Length == 0 || resource.Namespace == _namespace)
        && labels?.Invoke(resource.Metadata.Labels) != false
        && Past?.IsOfEarlierTenant(resource) != true;

    /// <summary>Sorted by namespace and name.</summary>
    /// <param name="after">Only objects that are sorted after this one.</param>
    public IEnumerable<Resource> From(ClusterState state, ResourceKey? after = null) =>
        Candidates(state, after).Where(resource => (after is not { } last || resource.Key > last) && Takes(resource));

    /// <summary>A change as it looks through the filter: an object that stops matching is deleted. Null if it is not seen.</summary>
    public (WatchEventType Type, Resource Resource)? Sees(Change change) =>
        (
            change.Before is { } before && Takes(before) ? before : null,
            change.After is { } after && Takes(after) ? after : null
        ) switch
        {
            (null, { } added) => (WatchEventType.Added, added),
            (not null, { } modified) => (WatchEventType.Modified, modified),
            ({ } deleted, null) => (WatchEventType.Deleted, deleted),
            (null, null) => null,
        };

    IEnumerable<Resource> Candidates(ClusterState state, ResourceKey? after)
    {
        if (fields.RequiredValue("metadata.name") is { } name && (_namespace.Length > 0 || !codec.Served.Namespaced))
            return state.Find(new ResourceKey(StorageName, _namespace, name)) is { } named ? [named] : [];
        if (StorageName == Pod.KindName && fields.RequiredValue("spec.nodeName") is { Length: > 0 } node)
            return state.PodsOn(node);
        return state.After(StorageName, _namespace, after);
    }
}

enum WatchEventType
{
    Added,
    Modified,
    Deleted,
}
