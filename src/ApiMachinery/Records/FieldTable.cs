using System.Collections.Concurrent;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.Model;
using Orchestrator.Model.Meta;

namespace Orchestrator.ApiMachinery.Records;

/// <summary>
/// Joins Model's records with upstream's schemas, each type on first use. Reading, writing, defaults and merges get
/// what they know of a field from here.
/// </summary>
public static class FieldTable
{
    static readonly ConcurrentDictionary<Key, FieldType> Types = new();

    /// <summary>The record is <see cref="Unstructured"/> if the kind has none, or has a CRD.</summary>
    public static FieldType Of(ResourceDefinition kind) =>
        kind.Custom is null
            ? Of(Kinds.Find(kind.ApiVersion, kind.Kind)?.Schema.Type ?? typeof(Unstructured), kind.Schema)
            : Of(typeof(Unstructured), UpstreamSchemas.Schemaless); // a CRD's schema would stay here after its deletion

    public static FieldType Of(Resource resource) =>
        Of(resource.GetType(), UpstreamSchemas.Find(resource.ApiVersion, resource.Kind) ?? UpstreamSchemas.Schemaless);

    internal static FieldType Of(Type type, Schema? upstream) =>
        Types.GetOrAdd(new(Nullable.GetUnderlyingType(type) ?? type, upstream), static key =>
            new(key.Type, key.Upstream)
        );

    sealed record Key(Type Type, Schema? Upstream);
}
