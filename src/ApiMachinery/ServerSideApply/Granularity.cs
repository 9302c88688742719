using Orchestrator.ApiMachinery.Schemas;

namespace Orchestrator.ApiMachinery.ServerSideApply;

/// <summary>
/// Which values are owned part by part. Where there is no schema, objects are granular and lists are atomic.
/// </summary>
static class Granularity
{
    public static bool HasGranularFields(this Schema schema) =>
        schema is { Type: SchemaType.Struct or SchemaType.Map or SchemaType.Any, IsAtomic: false };

    public static bool HasGranularItems(this Schema schema) =>
        schema is { Type: SchemaType.Array, ListType: not ListType.Atomic };

    public static Schema OfField(this Schema schema, string name) =>
        schema.Fields.GetValueOrDefault(name)?.Schema ?? schema.OfItems();

    public static Schema OfItems(this Schema schema) => schema.Items ?? Schema.Any;

    /// <summary>Adds each declared field that has something of the set below it.</summary>
    public static FieldSet WithParentFields(this FieldSet set, Schema schema) =>
        set.Select(set.IsMember, schema, static (schema, element, child) =>
            element.FieldName is { } name
                ? child
                    .WithParentFields(schema.OfField(name))
                    .WithMember(child.IsMember || schema.Fields.ContainsKey(name))
                : child.WithParentFields(schema.OfItems())
        );

    /// <summary>The owner of a part of an atomic value owns all of it. Such sets predate a schema change, or were edited.</summary>
    public static FieldSet WithAtomicValuesWhole(this FieldSet set, Schema schema)
    {
        if (!set.HasChildren)
            return set;
        if (schema.IsAtomic || schema is { Type: SchemaType.Array, ListType: ListType.Atomic })
            return FieldSet.Leaf;
        return set.Select(set.IsMember, schema, static (schema, element, child) =>
            child.WithAtomicValuesWhole(element.FieldName is { } name ? schema.OfField(name) : schema.OfItems())
        );
    }
}
