using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiMachinery.Patching;
using Orchestrator.ApiMachinery.Schemas;

namespace Orchestrator.ApiMachinery.Defaulting;

/// <summary>Fills in the defaults of a CRD's schema, for absent fields and for nulls that are not allowed.</summary>
sealed class SchemaDefaults
{
    /// <summary>A long list multiplies the default of its items. No object of this size could be stored.</summary>
    const int MaxAddedBytes = 8 << 20;

    long _addedBytes;

    /// <exception cref="ApiException">413.</exception>
    public void Apply(JsonNode? node, StructuralSchema schema)
    {
        if (node is JsonArray items && schema.Items is { } element)
        {
            for (var i = 0; i < items.Count; i++)
                Apply(element.IsNullable ? items[i] : items[i] ??= DefaultOf(element), element);
        }

        if (node is not JsonObject fields)
            return;
        foreach (var (name, property) in schema.Properties)
        {
            if (property.Default is not null && !fields.ContainsKey(name))
                fields[name] = DefaultOf(property);
        }

        for (var i = 0; i < fields.Count; i++)
        {
            var name = fields.GetAt(i).Key;
            if (schema.ForField(name) is { } field)
                Apply(field.IsNullable ? fields[name] : fields[name] ??= DefaultOf(field), field);
        }
    }

    JsonNode? DefaultOf(StructuralSchema schema) =>
        (_addedBytes += JsonValues.SizeOf(schema.Default)) <= MaxAddedBytes
            ? schema.Default?.DeepClone()
            : throw ApiException.TooLarge("the object is too large with the defaults of its schema");
}
