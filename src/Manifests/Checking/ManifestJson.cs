using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Codec;
using Orchestrator.ApiMachinery.Decoding;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiMachinery.Records;
using Orchestrator.Manifests.Text;

namespace Orchestrator.Manifests.Checking;

/// <summary>
/// The JSON that a manifest means: YAML's scalars read as their fields' types, and without nulls, unset values and the
/// cluster's own fields. A wrong value stays as it is, for <see cref="RecordReader"/> to report.
/// </summary>
sealed class ManifestJson(List<Problem> problems, List<Problem> warnings)
{
    public JsonObject Of(MappingNode mapping, FieldType record, string path)
    {
        var json = new JsonObject();
        foreach (var entry in mapping.Entries)
        {
            var (field, below) = (record.Find(entry.Key), FieldPath.Below(path, entry.Key));
            if (field?.IsSystemWritten == true || (record.IsUnstructured && entry.Key == "status"))
            {
                if (!IsEmpty(entry.Value)) // generators write `status: {}`
                    warnings.Add(new(entry.Place, below, "is set by the cluster; the manifest's value is ignored"));
            }
            else if (field is null)
                AddUndeclared(json, entry, record, path);
            else if (!IsUnset(entry.Value, field) || AsksForNoClass(entry, record))
                json[entry.Key] = OfValue(entry.Value, field.Type, below);
        }

        // The last-applied annotations of earlier releases have these, and would otherwise change.
        foreach (var field in record.Fields.Where(each => each is { IsPositional: true, IsRequired: false }))
            json[field.Name] ??= OfValue(new ScalarNode(mapping.Place, "", ScalarKind.Null), field.Type, path);
        return json;
    }

    JsonNode? OfValue(Node node, FieldType type, string path) =>
        (node, type.Shape) switch
        {
            (MappingNode mapping, FieldShape.Record) => Of(mapping, type, path),
            (MappingNode mapping, FieldShape.Map) => OfMap(mapping, type.Element, path),
            (SequenceNode list, FieldShape.List) => new JsonArray([
                .. list.Items.Select((item, i) => OfValue(item, type.Element, $"{path}[{i}]")),
            ]),
            (ScalarNode { Kind: ScalarKind.Null }, FieldShape.Record) => Of(new(node.Place, []), type, path),
            (ScalarNode { Kind: ScalarKind.Null }, _) => RecordScalars.InPlaceOfNull(type),
            (ScalarNode scalar, _) when RecordScalars.Fit(OfScalar(scalar, type), type) is { } value => value,
            _ => NodeJson.From(node),
        };

    JsonObject OfMap(MappingNode mapping, FieldType element, string path)
    {
        var json = new JsonObject();
        foreach (var entry in mapping.Entries)
            json[entry.Key] = OfValue(entry.Value, element, FieldPath.Below(path, entry.Key));
        return json;
    }

    static JsonNode? OfScalar(ScalarNode scalar, FieldType type) =>
        type.Shape switch
        {
            FieldShape.Boolean when scalar.Kind == ScalarKind.Boolean => Scalars.BooleanOf(scalar.Text),
            FieldShape.IntOrString
                when Scalars.WholeNumberOf(scalar) is >= int.MinValue and <= int.MaxValue and { } number => number,
            FieldShape.Text or FieldShape.IntOrString when Scalars.CanBeString(scalar) => scalar.Text,
            FieldShape.Quantity when Scalars.WholeNumberOf(scalar) is null => scalar.Text,
            FieldShape.Enumeration or FieldShape.Time => scalar.Text,
            _ => NodeJson.From(scalar),
        };

    void AddUndeclared(JsonObject json, MappingEntry entry, FieldType record, string path)
    {
        var value = NodeJson.From(entry.Value);
        var use = record.Classify(entry.Key, value);
        var wrong = use is Undeclared.Effective or Undeclared.Ineffective ? Decode(entry.Key, value, record) : [];
        if (wrong.Count == 0 && (value is not null || use == Undeclared.Unknown))
            json[entry.Key] = value;
        if (use == Undeclared.Effective)
        {
            var document = new MappingNode(entry.Place, [entry]);
            foreach (var (below, message) in wrong)
                problems.Add(new(Places.Nearest(document, below), FieldPath.Below(path, below), message));
        }
        else if (
            use == Undeclared.Ineffective
            && (wrong.Count > 0 || entry.Value is MappingNode || !IsEmpty(entry.Value))
        )
        {
            // Released manifests may have any value in such a field.
            var dropped = wrong.Count == 0 ? "" : $", and is dropped: {wrong[0].Path}: {wrong[0].Message}";
            warnings.Add(
                new(
                    entry.Place,
                    FieldPath.Below(path, entry.Key),
                    $"is a Kubernetes field that has no effect here yet{dropped}"
                )
            );
        }
    }

    /// <summary>What upstream's schema finds wrong with a field, by path from its object.</summary>
    static List<(string Path, string Message)> Decode(string name, JsonNode? value, FieldType record)
    {
        List<string> unknown = [];
        try
        {
            if (record.Upstream is { } schema)
                ObjectDecoder.Decode(new() { [name] = value?.DeepClone() }, schema, unknown);
            return unknown.ConvertAll(path => (path, "unknown field"));
        }
        catch (ApiException wrong)
        {
            return [(name, wrong.Message)];
        }
    }

    // Unlike an absent class, an empty one keeps a claim from getting the default.
    static bool AsksForNoClass(MappingEntry entry, FieldType record) =>
        entry is { Key: "storageClassName", Value: ScalarNode { Kind: ScalarKind.Text } }
        && record.Stored.Type == typeof(Model.Storage.PersistentVolumeClaimSpec);

    static bool IsUnset(Node value, RecordField field) =>
        value is ScalarNode { Kind: var kind }
        && (kind == ScalarKind.Null || (IsZero(value) && field.ZeroMeansUnset(isString: kind == ScalarKind.Text)));

    static bool IsZero(Node value) =>
        value is ScalarNode scalar
        && (scalar is { Kind: ScalarKind.Text, Text: "" } || Scalars.WholeNumberOf(scalar) == 0);

    /// <summary>Whether a value sets nothing, at any depth, so that it needs no warning.</summary>
    static bool IsEmpty(Node value) =>
        value switch
        {
            MappingNode mapping => mapping.Entries.All(entry => IsEmpty(entry.Value) || IsZero(entry.Value)),
            SequenceNode list => list.Items.Count == 0,
            _ => value is ScalarNode { Kind: ScalarKind.Null } or ScalarNode { Text: "" },
        };
}
