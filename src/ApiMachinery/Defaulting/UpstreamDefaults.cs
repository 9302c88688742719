using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Decoding;
using Orchestrator.ApiMachinery.Schemas;

namespace Orchestrator.ApiMachinery.Defaulting;

/// <summary>
/// The defaults that Kubernetes 1.34 applies whenever it decodes an object, with its default feature gates, and the fields that its
/// conversions keep in step. What registry strategies and admission plugins add is not among them.
/// </summary>
public static class UpstreamDefaults
{
    static readonly ConditionalWeakTable<Schema, Plan> Plans = [];

    /// <summary>In place, and idempotent.</summary>
    /// <param name="decoded">As ObjectDecoder returns it. It stays in that form.</param>
    public static void Apply(JsonObject decoded, Schema schema)
    {
        if (schema.Structural is { } custom)
            new SchemaDefaults().Apply(decoded, custom);
        else
            PlanOf(schema).Apply(decoded);
    }

    internal static Plan PlanOf(Schema schema) => Plans.GetValue(schema, each => Compile(each, []));

    static Plan Compile(Schema schema, Dictionary<Schema, Plan?> compiled)
    {
        compiled[schema] = null; // the one recursive type, a CRD's schema, has no defaults
        var name =
            schema.Name?.StartsWith(SchemaTable.Prefix, StringComparison.Ordinal) == true
                ? schema.Name[SchemaTable.Prefix.Length..]
                : "";
        var plan = new Plan(
            schema,
            PodDefaults.For(name) ?? WorkloadDefaults.For(name) ?? CoreDefaults.For(name) ?? ClusterDefaults.For(name)
        );
        foreach (var field in schema.Fields.Values)
        {
            if (field.Default is { } value && (field.IsPointer || !IsZero(value)))
                plan.Declared.Add(field);
            if (
                field.Schema is { Type: SchemaType.Map, Items.Type: SchemaType.Quantity }
                && name.StartsWith("api.core.", StringComparison.Ordinal)
            )
                plan.ResourceLists.Add(field.Name);

            var inner = field.Schema.Type == SchemaType.Array ? field.Schema.Items! : field.Schema;
            if (
                inner.Type == SchemaType.Struct
                && (compiled.TryGetValue(inner, out var known) ? known : Compile(inner, compiled))
                    is { IsEmpty: false } child
            )
                plan.Children[schema.Layout.PositionOf(field.Name)] = child;
        }

        return compiled[schema] = plan;
    }

    /// <summary>OpenAPI publishes the zero value as the default of a field that is always present.</summary>
    static bool IsZero(JsonElement value) => value.GetRawText() is "\"\"" or "0" or "false" or "{}";

    /// <summary>What to do for one struct type. It visits only the fields below which there are defaults.</summary>
    internal sealed class Plan(Schema schema, Action<TypedObject>? rule)
    {
        /// <summary>The fields whose defaults OpenAPI publishes.</summary>
        public List<SchemaField> Declared { get; } = [];

        public List<string> ResourceLists { get; } = [];

        /// <summary>By position: for a struct, or for the elements of a list.</summary>
        public Plan?[] Children { get; } = new Plan?[schema.Fields.Count];

        public bool IsEmpty =>
            rule is null
            && Declared.Count + ResourceLists.Count == 0
            && Array.TrueForAll(Children, each => each is null);

        /// <summary>Must run before the plans of the children.</summary>
        public void ApplyOwn(TypedObject target)
        {
            rule?.Invoke(target);
            foreach (var field in Declared)
                if (field.Default is { } value && target.IsUnset(field.Name))
                    target.Put(field.Name, JsonScalars.NodeOf(value)!); // no default is null
            foreach (var name in ResourceLists)
                if (target[name] is JsonObject amounts)
                    PodResourceDefaults.RoundToMillis(amounts);
        }

        public void Apply(JsonObject json)
        {
            ApplyOwn(new TreeObject(json, schema));
            for (var position = 0; position < Children.Length; position++)
            {
                if (Children[position] is not { } plan)
                    continue;
                var child = json[schema.Layout.Fields[position].Name];
                if (child is JsonObject single)
                    plan.Apply(single);
                else if (child is JsonArray items)
                    for (var i = 0; i < items.Count; i++)
                        plan.Apply(items[i]!.AsObject()); // the decoder leaves no null struct
            }
        }
    }
}
