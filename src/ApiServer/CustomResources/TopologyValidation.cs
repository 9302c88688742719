using Orchestrator.ApiMachinery.CustomResources;
using Orchestrator.ApiMachinery.Schemas;

namespace Orchestrator.ApiServer.CustomResources;

/// <summary>Checks the list and map types of one node of a schema, by which server-side apply merges.</summary>
static class TopologyValidation
{
    const string ListKeyword = StructuralSchema.ListTypeKeyword,
        KeysKeyword = StructuralSchema.ListMapKeysKeyword,
        MapKeyword = StructuralSchema.MapType;

    public static void Check(FieldErrorList errors, StructuralSchema schema, string path)
    {
        CheckKeyword(MapKeyword, "object", "atomic", "granular");
        CheckKeyword(ListKeyword, "array", "atomic", "set", "map");
        if (schema.ListMapKeys.Count > 0 && schema.ListType != ListType.Map)
            errors.Required($"{path}.{ListKeyword}", $"must be map if {KeysKeyword} is set");
        if (schema.ListType == ListType.Atomic || schema.Items is not { } items)
            return;
        if (items.IsNullable)
            errors.Forbidden($"{path}.items.nullable", "the items of a set or map list cannot be null");
        if (schema.ListType == ListType.Map)
            CheckKeys(errors, schema.ListMapKeys, items, path);
        else if (items.Type == "object" && items.Json.StringIn(MapKeyword) != "atomic")
            errors.Invalid(
                $"{path}.items.{MapKeyword}",
                items.Json[MapKeyword],
                "must be atomic for the items of a set"
            );
        else if (items.ListType != ListType.Atomic)
            errors.Invalid(
                $"{path}.items.{ListKeyword}",
                items.Json[ListKeyword],
                "must be atomic for the items of a set"
            );

        void CheckKeyword(string keyword, string type, params string[] values)
        {
            if (schema.Json[keyword] is not { } value)
                return;
            errors.RequireOneOf($"{path}.{keyword}", value, values);
            if (schema.Type != type)
                errors.Invalid($"{path}.type", schema.Type, $"must be {type} if {keyword} is set");
        }
    }

    static void CheckKeys(FieldErrorList errors, IReadOnlyList<string> keys, StructuralSchema items, string path)
    {
        if (keys.Count == 0)
            errors.Required($"{path}.{KeysKeyword}");
        if (items.Type != "object")
            errors.Invalid($"{path}.items.type", items.Type, "must be object in a map list");
        else if (keys.Intersect(items.Properties.Keys).Count() < keys.Count)
            errors.Invalid($"{path}.{KeysKeyword}", keys.ToJsonStrings(), "must be distinct properties of the items");
        foreach (var (name, key) in items.Properties.Where(each => keys.Contains(each.Key)))
        {
            var at = $"{path}.items.properties[{name}]";
            if (key.Type is "array" or "object")
                errors.Invalid($"{at}.type", key.Type, "a key must be a scalar");
            if (key.Default is null && !items.Required.Contains(name))
                errors.Required($"{at}.default", "a key must be required or have a default");
            if (key.IsNullable)
                errors.Forbidden($"{at}.nullable", "a key cannot be null");
        }
    }
}
