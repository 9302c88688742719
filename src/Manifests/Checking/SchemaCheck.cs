using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.Manifests.Text;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Schema;

namespace Orchestrator.Manifests.Checking;

/// <summary>
/// Holds a piece of a manifest against the schema: names every problem it finds with its place, and returns what is right about it as JSON.
/// </summary>
sealed class SchemaCheck(List<Problem> problems, List<Problem> warnings, ResourceDefinition kind)
{
    /// <summary>Commands and snapshots wrap an object in a few more levels, and JSON readers stop at 64.</summary>
    const int MaxDepth = 56;

    public static readonly string TooDeep = $"is nested more than {MaxDepth} levels deep";

    readonly int _earlier = problems.Count;
    readonly List<string> _fields = []; // from the document to what is being checked
    readonly HashSet<string> _meant = new(StringComparer.Ordinal);

    /// <summary>The paths of fields that misspelt ones were likely meant to be.</summary>
    public IReadOnlyCollection<string> Meant => _meant;

    /// <summary>Whether status, uid and the like are kept. A manifest's are left out.</summary>
    public bool TakesSystemFields { get; init; }

    /// <summary>The JSON of a whole object, or null when nothing of it can be kept.</summary>
    public JsonObject? CheckDocument(Node document, string path)
    {
        if (NodeJson.DepthOf(document) <= MaxDepth) return (JsonObject?)Check(document, kind.RecordOf().Type, path);
        problems.Add(new Problem(document.Place, path, TooDeep));
        return null;
    }

    /// <summary>The JSON of a node that should be of this type, or null when nothing of it can be kept.</summary>
    JsonNode? Check(Node node, Type type, string path)
    {
        if (type == typeof(JsonElement)) return NodeJson.From(node);
        var schema = Field.SchemaOf(type);
        return schema.Kind switch
        {
            JsonTypeInfoKind.Object => CheckObject(node, schema, path),
            JsonTypeInfoKind.Enumerable => CheckList(node, schema, path),
            JsonTypeInfoKind.Dictionary => CheckMap(node, schema, path),
            JsonTypeInfoKind.None => ScalarCheck.Check(node, type, path, problems),
            _ => throw new System.Diagnostics.UnreachableException($"no rule for {schema.Kind}"),
        };
    }

    JsonObject? CheckObject(Node node, JsonTypeInfo schema, string path)
    {
        if (node is not MappingNode mapping)
        {
            problems.Add(new Problem(node.Place, path, $"expected a mapping of fields, found {node.Described}"));
            return null;
        }

        var json = new JsonObject();
        foreach (var entry in mapping.Entries)
        {
            var below = Field.Below(path, entry.Key);
            var property = Field.Find(schema, entry.Key);
            if (!TakesSystemFields && (property?.Said<SystemWrittenAttribute>() is not null || (schema.Type == typeof(Unstructured) && entry.Key == "status")))
            {
                if (ZeroValues.IsEmpty(entry.Value)) continue; // as generators write `status: {}`
                warnings.Add(new Problem(entry.Place, below, "is set by the cluster; the manifest's value is ignored"));
                continue;
            }

            if (property is null)
            {
                if (IsKept(entry, schema, path) && NodeJson.From(entry.Value) is { } kept) json[entry.Key] = kept;
                continue;
            }

            if (entry.Value is ScalarNode { Kind: ScalarKind.Null }) continue; // says nothing, as if it were not there
            if (IsUnset(entry, property)) continue;
            _fields.Add(entry.Key);
            if (Check(entry.Value, Field.TypeOf(property), below) is { } value) json[entry.Key] = value;
            _fields.RemoveAt(_fields.Count - 1);
        }

        foreach (var missing in schema.Properties.Where(property => property.IsRequired && !json.ContainsKey(property.Name)))
        {
            var absent = mapping.Find(missing.Name) is null or ScalarNode { Kind: ScalarKind.Null };
            if (absent && !_meant.Contains(Field.Below(path, missing.Name))) problems.Add(new Problem(node.Place, Field.Below(path, missing.Name), "is required"));
            json[missing.Name] = StandIn.For(Field.TypeOf(missing));
        }

        // A positional record would get null for what is absent. Go has the zero value there.
        foreach (var absent in schema.Properties.Where(each => ZeroValues.IsPositional(each) && !json.ContainsKey(each.Name)))
        {
            var zero = ZeroValues.InPlaceOfNull(new ScalarNode(node.Place, "", ScalarKind.Null), absent.PropertyType);
            json[absent.Name] = Check(zero, absent.PropertyType, Field.Below(path, absent.Name)) ?? StandIn.For(absent.PropertyType);
        }

        return json;
    }

    bool IsUnset(MappingEntry entry, JsonPropertyInfo property) =>
        !TakesSystemFields // a whole object was decoded and defaulted before
        && ZeroValues.IsZero(entry.Value)
        && ZeroValues.MeansUnset(
            property,
            UndeclaredField.SchemaAt(kind.Schema, _fields)?.Fields.GetValueOrDefault(entry.Key),
            isString: entry.Value is ScalarNode { Kind: ScalarKind.Text });

    /// <summary>Whether a field that the record does not declare is stored all the same.</summary>
    bool IsKept(MappingEntry entry, JsonTypeInfo schema, string path)
    {
        var below = Field.Below(path, entry.Key);
        if (Field.Restricts(schema, entry))
        {
            problems.Add(new Problem(entry.Place, below, "restricts access, which is not enforced here; enforce it in the application or in a proxy in front of it, then remove the field"));
            return false;
        }

        var parent = UndeclaredField.SchemaAt(kind.Schema, _fields);
        if ((kind.IsBuiltIn && parent?.Type == SchemaType.Any) || (schema.Type == typeof(Unstructured) && parent?.PreservesUnknownFields == true)) return true;
        if (TakesSystemFields && _fields is ["status", ..]) return true; // another controller may report more of a custom kind
        var upstream = Field.KnownUpstream(schema).Concat(parent?.Fields.Keys ?? []);
        if (!upstream.Contains(entry.Key))
        {
            var declared = schema.Properties.Where(property => !property.IsExtensionData).ToLookup(property => property.Said<SystemWrittenAttribute>() is null, property => property.Name);
            var near = problems.Count - _earlier > InputLimits.MaxProblems ? null : Spelling.Nearest(entry.Key, declared[true].Union(upstream.Except(declared[false])));
            if (near is not null) _meant.Add(Field.Below(path, near));
            problems.Add(new Problem(entry.Place, below, near is null ? "unknown field" : $"unknown field; did you mean {near}?"));
            return false;
        }

        var wrong = parent is null || TakesSystemFields ? [] : UndeclaredField.Check(entry, parent).ToList(); // a whole object was decoded before
        if (schema.Type == typeof(Unstructured))
        {
            var document = new MappingNode(entry.Place, [entry]);
            problems.AddRange(wrong.Select(each => new Problem(Places.Nearest(document, each.Path), Field.Below(path, each.Path), each.Message)));
            return wrong.Count == 0;
        }

        if (ExtensionFieldsAttribute.Has(schema.Type, entry.Key))
        {
            problems.AddRange(wrong.Select(each => new Problem(entry.Place, Field.Below(path, each.Path), each.Message)));
            return wrong.Count == 0;
        }

        if (wrong.Count == 0 && entry.Value is not MappingNode && ZeroValues.IsEmpty(entry.Value)) return true;

        // Released manifests may have any value in such a field.
        var dropped = wrong.Count == 0 ? "" : $", and is dropped: {wrong[0].Path}: {wrong[0].Message}";
        warnings.Add(new Problem(entry.Place, below, $"is a Kubernetes field that has no effect here yet{dropped}"));
        return wrong.Count == 0;
    }

    JsonArray? CheckList(Node node, JsonTypeInfo schema, string path)
    {
        if (node is not SequenceNode sequence)
        {
            problems.Add(new Problem(node.Place, path, $"expected a list, found {node.Described}"));
            return null;
        }

        var json = new JsonArray();
        for (var i = 0; i < sequence.Items.Count; i++)
        {
            var type = schema.ElementType!; // a list's schema has an element type
            json.Add(Check(ZeroValues.InPlaceOfNull(sequence.Items[i], type), type, $"{path}[{i}]") ?? StandIn.For(type));
        }

        return json;
    }

    JsonObject? CheckMap(Node node, JsonTypeInfo schema, string path)
    {
        if (node is not MappingNode mapping)
        {
            problems.Add(new Problem(node.Place, path, $"expected a mapping of names to values, found {node.Described}"));
            return null;
        }

        var json = new JsonObject();
        foreach (var entry in mapping.Entries)
        {
            var (type, below) = (schema.ElementType!, Field.Below(path, entry.Key)); // a map's schema has an element type
            if (Check(ZeroValues.InPlaceOfNull(entry.Value, type), type, below) is { } value) json[entry.Key] = value;
        }

        return json;
    }
}
