using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Codec;
using Orchestrator.ApiMachinery.Records;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiServer.Documents;
using Orchestrator.Testing.Kubernetes;

namespace Orchestrator.ApiServer.Tests.Codec;

/// <summary>Generated objects that a record can hold, and edits of them. They need not pass validation.</summary>
sealed class StorableObjects(int seed)
{
    readonly Random _random = new(seed);

    public static IEnumerable<ResourceDefinition> Kinds =>
        BuiltInResources.Registry.All.Where(kind =>
            kind.IsBuiltIn && kind.StoredAs is null && kind.Verbs.Contains("update")
        );

    /// <summary>Decoded and defaulted.</summary>
    public JsonObject Next(ResourceDefinition kind)
    {
        var generator = new ObjectGenerator(_random, _random.GetItems([0.2, 0.35, 0.5, 0.8], 1)[0]);
        var document = ObjectCodec.Normalize(generator.Generate(kind), kind);
        // Most would otherwise be rejected for one value among hundreds.
        foreach (var error in RecordReader.Read(document, FieldTable.Of(kind)).Errors)
        {
            if (error.Path is { Name: { } name } path && At(document, path.Parent) is JsonObject parent)
                parent[name] = Sample(error.Type);
            else if (error.Path is { } item && At(document, item.Parent) is JsonArray list)
                list[item.Index] = Sample(error.Type);
        }

        return ObjectCodec.Normalize(document, kind);
    }

    /// <summary>A copy in which one field, at a random depth, is as in another object.</summary>
    public static JsonObject Edited(JsonObject document, JsonObject other, int seed)
    {
        var (random, copy) = (new Random(seed), document.DeepClone().AsObject());
        for (var (into, from) = (copy, other); ; )
        {
            var names = from.Select(each => each.Key).Except(into == copy ? ["apiVersion", "kind"] : []).ToList();
            if (names.Count == 0)
                return copy;
            var name = names[random.Next(names.Count)];
            if ((First(into[name]), First(from[name])) is (JsonObject own, JsonObject theirs) && random.Next(6) > 0)
                (into, from) = (own, theirs);
            else
            {
                into[name] = random.Next(8) == 0 ? null : from[name]?.DeepClone();
                return copy;
            }
        }

        static JsonNode? First(JsonNode? node) => node is JsonArray list ? list.FirstOrDefault() : node;
    }

    JsonNode Sample(FieldType type) =>
        type.Shape switch
        {
            FieldShape.Enumeration => type.EnumNames[_random.Next(type.EnumNames.Count)],
            FieldShape.Record => new JsonObject(
                type.Fields.Where(each => each.IsRequired)
                    .Select(each => KeyValuePair.Create(each.Name, (JsonNode?)Sample(each.Type)))
            ),
            FieldShape.List => new JsonArray(Sample(type.Element)),
            FieldShape.Map => new JsonObject { ["a"] = Sample(type.Element) },
            FieldShape.Time => "2025-01-01T00:00:00Z",
            FieldShape.Text => "a",
            _ => 1,
        };

    static JsonNode? At(JsonNode root, ValuePath? path) =>
        path is null ? root
        : path.Name is null ? At(root, path.Parent)?[path.Index]
        : At(root, path.Parent)?[path.Name];
}
