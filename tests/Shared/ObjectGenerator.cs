using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiMachinery.Schemas;

namespace Orchestrator.Testing.Kubernetes;

/// <summary>Generates objects that have the right types but need not be valid.</summary>
/// <param name="density">The share of fields that are present. At 1, no value is null, zero or empty either.</param>
sealed class ObjectGenerator(Random random, double density)
{
    /// <summary>Values that defaults and conversions depend on, by field name.</summary>
    static readonly Dictionary<string, string[]> Significant = new()
    {
        ["image"] =
        [
            "web",
            "web:1",
            "web:latest",
            "Web",
            "host:5000/a/b",
            "Host.example/a__b:latest",
            "a//b",
            $"web@sha256:{new('a', 64)}",
            $"web:latest@sha256:{new('a', 64)}",
        ],
        ["kind"] = ["User", "Group", "ServiceAccount", "Widget"],
        ["name"] = ["cpu", "a", "b", "ü\"\n"],
        ["restartPolicy"] = ["Always", "Never"],
        ["type"] = ["Container", "Resource", "Pods"],
    };

    static readonly string[] Keys = ["memory", "cpu", "hugepages-2Mi", "Z", "a.b/c"];
    static readonly string[] Suffixes =
    [
        "",
        "",
        "n",
        "u",
        "m",
        "k",
        "M",
        "G",
        "Ki",
        "Mi",
        "Gi",
        "e3",
        "E2",
        "e-4",
        "e6",
    ];

    readonly List<Schema> _ancestors = [];

    public JsonObject Generate(ResourceDefinition resource)
    {
        var generated = Value(resource.Schema, "")!.AsObject();
        (generated["apiVersion"], generated["kind"]) = (resource.ApiVersion, resource.Kind);
        return generated;
    }

    public string Quantity()
    {
        var whole = Pick("0", "1", "1", "01", "8", "1000", "1024", "2048", "1500", $"{random.Next(100_000)}");
        return Pick("", "", "", "", "-")
            + whole
            + Pick("", "", "", ".", ".5", ".500", ".000", ".0001", ".1234567891")
            + Pick(Suffixes);
    }

    JsonNode? Value(Schema schema, string name)
    {
        // Upstream defaults these two if they are absent, but if they are empty only once they have been stored.
        var isZero = density < 1 && random.Next(6) == 0 && name is not ("allocatable" or "policies");
        var isResources = name is "requests" or "limits";
        return schema.Type switch
        {
            SchemaType.Struct => Struct(schema),
            SchemaType.Map => new JsonObject(
                Keys.Where((_, index) => !isZero && (index == 0 || random.Next(2) == 0))
                    .Select(key => KeyValuePair.Create(key, Value(schema.Items!, isResources ? name : "")))
            ),
            SchemaType.Array => new JsonArray([
                .. Enumerable
                    .Range(
                        0,
                        isZero ? 0
                            : density < 1 ? random.Next(1, 3)
                            : 1
                    )
                    .Select(_ => Value(schema.Items!, "")),
            ]),
            SchemaType.Text when isZero => "",
            SchemaType.Text when schema.EnumValues.Count > 0 => Pick([.. schema.EnumValues]),
            SchemaType.Text => Significant.TryGetValue(name, out var values)
                ? Pick(values)
                : $"text {random.Next(1000)}",
            SchemaType.Bytes => isZero ? "" : Pick("YQ==", "YR==", "YWI=", "YWJj", "YW\nJj", "/+8="),
            SchemaType.Boolean => !isZero,
            SchemaType.Integer32 => isZero ? 0 : Pick(1, 7, -3, 70_000, int.MaxValue),
            SchemaType.Integer64 => isZero ? 0 : Pick(1, 7, -3, 70_000, long.MaxValue),
            SchemaType.Number => isZero ? 0 : Pick(1, -2.5, 1000),
            // Validation rejects negative requests and limits, so how a pod's defaults add them up does not matter.
            SchemaType.Quantity => random.Next(8) == 0 ? JsonNode.Parse(Pick("2", "0.25", "1e3"))
            : isResources ? Quantity().TrimStart('-')
            : Quantity(),
            SchemaType.IntOrString => random.Next(2) == 0 ? (isZero ? 0 : 8080) : (isZero ? "" : "25%"),
            SchemaType.Time => Pick("2024-02-29T23:59:59Z", "2025-01-01T00:30:00.987654321+02:00"),
            SchemaType.MicroTime => Pick("2024-02-29T23:59:59.120000Z", "1969-12-31T20:00:00.000001-03:30"),
            SchemaType.Any when schema.Alternatives.Count > 0 => Value(Pick([.. schema.Alternatives]), name),
            SchemaType.Any => JsonNode.Parse("""{"f:z":{},"f:a":{"f:b":{}}}"""),
        };
    }

    JsonObject Struct(Schema schema)
    {
        var generated = new JsonObject();
        if (_ancestors.Contains(schema))
            return new() { ["type"] = "string" }; // only a CRD's schema contains itself
        _ancestors.Add(schema);
        var fields = schema.Fields.Values.ToArray();
        random.Shuffle(fields);
        // The upper levels are almost always there, or most objects would be empty.
        foreach (
            var field in fields.Where(each => random.NextDouble() < (_ancestors.Count == 1 ? 0.5 + density : density))
        )
            generated[field.Name] = density < 1 && random.Next(20) == 0 ? null : Value(field.Schema, field.Name);
        _ancestors.Remove(schema);
        return generated;
    }

    T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];
}
