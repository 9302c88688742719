using System.Text;
using System.Text.Json.Nodes;

namespace Orchestrator.SchemaExtractor;

/// <summary>
/// Writes schemas.txt. OpenAPI provides merge semantics, defaults and enums; the Go types provide field order, pointers,
/// omitempty and protobuf numbers. SchemaTable in ApiMachinery describes the format.
/// </summary>
sealed class SchemaTable(GoBinary binary)
{
    const string Prefix = "io.k8s.";

    readonly SortedDictionary<string, JsonNode> _types = new(StringComparer.Ordinal);

    /// <param name="document">The OpenAPI v3 document of one group version.</param>
    public void Add(JsonNode document)
    {
        foreach (var (name, type) in document["components"]!["schemas"]!.AsObject())
        {
            // Types without properties have a JSON encoding of their own, and list kinds all look alike.
            var isList = name.EndsWith("List", StringComparison.Ordinal) && type!["properties"]?["items"] is not null;
            if (type!["properties"] is not null && !isList)
                _types.TryAdd(name, type);
        }
    }

    public override string ToString()
    {
        var text = new StringBuilder();
        foreach (var (name, type) in _types)
        {
            text.Append(name[Prefix.Length..]);
            if (type["x-kubernetes-group-version-kind"]?[0] is { } kind)
                text.Append($" apiVersion={$"{kind["group"]}/{kind["version"]}".TrimStart('/')}");
            if (type["x-kubernetes-map-type"]?.ToString() == "atomic")
                text.Append(" atomic");
            text.Append('\n');

            var fields = Flatten(binary.FindStruct(name), "").ToList();
            if (fields.Count != type["properties"]!.AsObject().Count)
                throw new InvalidDataException($"{name} has different fields in Go and in OpenAPI");
            foreach (var (field, number) in fields)
                text.Append($"  {string.Join(' ', Describe(name, type, field, number))}\n");
        }

        return text.ToString();
    }

    /// <summary>The fields as JSON has them. In protobuf an inline struct is a nested message.</summary>
    IEnumerable<(GoField Field, string Number)> Flatten(long type, string outerNumbers)
    {
        foreach (var field in binary.FieldsOf(type))
        {
            var hasNumber = field.TagParts("protobuf").Length > 1 && !outerNumbers.StartsWith('-');
            var number = hasNumber ? outerNumbers + field.TagParts("protobuf")[1] : "-";
            if (field.TagParts("json") is [not "", ..])
                yield return (field, number);
            else if (field.IsEmbedded && binary.KindOf(field.Type) == GoKind.Struct)
                foreach (var inner in Flatten(field.Type, $"{number}."))
                    yield return inner;
            else
                throw new InvalidDataException($"{binary.NameOf(type)}.{field.Name} has no JSON name");
        }
    }

    IEnumerable<string> Describe(string ownerName, JsonNode owner, GoField field, string number)
    {
        var json = field.TagParts("json");
        var property = owner["properties"]![json[0]]!;
        yield return json[0];
        yield return TypeText(field.Type, ownerName[..(ownerName.LastIndexOf('.') + 1)]);
        yield return number;
        foreach (var option in json.Intersect(["omitempty", "omitzero"]))
            yield return option;
        if (owner["required"]?.AsArray().Any(each => (string)each! == json[0]) == true)
            yield return "required";

        (string Name, JsonNode? Value)[] attributes =
        [
            ("list", property["x-kubernetes-list-type"]),
            ("keys", property["x-kubernetes-list-map-keys"]),
            ("map", property["x-kubernetes-map-type"]),
            ("patch", property["x-kubernetes-patch-strategy"]),
            ("mergeKey", property["x-kubernetes-patch-merge-key"]),
            ("enum", (property["items"] ?? property["additionalProperties"] ?? property)["enum"]),
            ("default", property["default"]?.ToJsonString()),
        ];
        foreach (var (name, value) in attributes.Where(each => each.Value is not null))
        {
            var text = value is JsonArray items ? string.Join(',', items) : value!.ToString();
            yield return $"{name}={text.Replace(" ", "%20", StringComparison.Ordinal)}";
        }
    }

    string TypeText(long type, string package) =>
        binary.KindOf(type) switch
        {
            GoKind.Bool => "bool",
            GoKind.Int32 => "int32",
            GoKind.Int64 => "int64",
            GoKind.Float64 => "float64",
            GoKind.String => "string",
            GoKind.Slice when binary.KindOf(binary.ElementOf(type)) == GoKind.Uint8 => "bytes",
            GoKind.Slice => $"[]{TypeText(binary.ElementOf(type), package)}",
            GoKind.Map => $"{{}}{TypeText(binary.ElementOf(type), package)}",
            GoKind.Pointer => $"*{TypeText(binary.ElementOf(type), package)}",
            GoKind.Struct => Abbreviate(binary.NameOf(type), package),
            var other => throw new InvalidDataException($"a type in {package} has the unsupported Go kind {other}"),
        };

    static string Abbreviate(string name, string package) =>
        name[(name.StartsWith(package, StringComparison.Ordinal) ? package : Prefix).Length..];
}
