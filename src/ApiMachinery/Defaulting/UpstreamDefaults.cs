using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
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
            Plans.GetValue(schema, each => Compile(each, [])).Run(decoded);
    }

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
                plan.Declared.Add((field.Name, value));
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
                plan.Children.Add((field.Name, child));
        }

        return compiled[schema] = plan;
    }

    /// <summary>OpenAPI publishes the zero value as the default of a field that is always present.</summary>
    static bool IsZero(JsonElement value) => value.GetRawText() is "\"\"" or "0" or "false" or "{}";

    /// <summary>What to do for one struct type. It visits only the fields below which there are defaults.</summary>
    sealed class Plan(Schema schema, Action<TypedObject>? rule)
    {
        public List<(string Field, JsonElement Value)> Declared { get; } = [];

        public List<string> ResourceLists { get; } = [];

        public List<(string Field, Plan Plan)> Children { get; } = [];

        public bool IsEmpty => rule is null && Declared.Count + ResourceLists.Count + Children.Count == 0;

        public void Run(JsonObject json)
        {
            var target = new TypedObject(json, schema);
            rule?.Invoke(target);
            foreach (var (name, value) in Declared)
                if (target.IsUnset(name))
                    target.Set(name, JsonNode.Parse(value.GetRawText())!); // no default is null
            foreach (var name in ResourceLists)
                if (json[name] is JsonObject amounts)
                    PodResourceDefaults.RoundToMillis(amounts);

            foreach (var (name, plan) in Children)
            {
                var child = json[name];
                if (child is JsonObject single)
                    plan.Run(single);
                else if (child is JsonArray items)
                    for (var i = 0; i < items.Count; i++)
                        plan.Run(items[i]!.AsObject()); // the decoder leaves no null struct
            }
        }
    }
}
