using System.Text;
using System.Text.Json.Nodes;

namespace Orchestrator.ApiMachinery.OpenApi;

/// <summary>
/// Encodes an OpenAPI 2 document as the protobuf message <c>openapi.v2.Document</c> of the gnostic project, the only form in which
/// client-go reads it. It covers the keywords that kubectl validates and explains with.
/// </summary>
static class GnosticEncoder
{
    static readonly (string Method, int Number)[] Methods =
    [
        ("get", 2),
        ("put", 3),
        ("post", 4),
        ("delete", 5),
        ("patch", 8),
    ];

    public static byte[] Encode(JsonObject document) =>
        new Message()
            .Text(1, document["swagger"])
            .Add(2, new Message().Text(1, document["info"]?["title"]).Text(2, document["info"]?["version"]))
            .Add(8, new Message().Named(2, document["paths"], PathItem))
            .Add(9, new Message().Named(1, document["definitions"], Schema))
            .ToArray();

    static Message PathItem(JsonNode item)
    {
        var message = new Message();
        foreach (var (method, number) in Methods)
            message.Add(number, item[method], Operation);
        return message.Add(9, item["parameters"], Parameter);
    }

    static Message Operation(JsonNode operation) =>
        new Message()
            .Text(6, operation["produces"])
            .Text(7, operation["consumes"])
            .Add(8, operation["parameters"], Parameter)
            .Add(9, new Message().Named(1, operation["responses"], Response))
            .Extensions(13, operation);

    static Message Response(JsonNode response) =>
        Wrap(
            1,
            new Message().Text(1, response["description"]).Add(2, response["schema"], each => Wrap(1, Schema(each)))
        );

    static Message Parameter(JsonNode parameter)
    {
        var (name, place, required) = (parameter["name"], parameter["in"], parameter["required"]);
        if ((string?)place == "body")
            return Wrap(
                1,
                Wrap(
                    1,
                    new Message().Text(2, name).Text(3, place).Flag(4, required).Add(5, parameter["schema"], Schema)
                )
            );

        var isQuery = (string?)place == "query";
        var message = new Message()
            .Flag(1, required)
            .Text(2, place)
            .Text(4, name)
            .Text(isQuery ? 6 : 5, parameter["type"]);
        return Wrap(1, Wrap(2, Wrap(isQuery ? 3 : 4, message)));
    }

    static Message Schema(JsonNode schema) =>
        new Message()
            .Text(1, schema["$ref"])
            .Text(2, schema["format"])
            .Text(4, schema["description"])
            .Text(19, schema["required"])
            .Add(21, schema["additionalProperties"] as JsonObject, each => Wrap(1, Schema(each)))
            .Add(22, schema["type"], each => new Message().Text(1, each))
            .Add(23, schema["items"], each => Wrap(1, Schema(each)))
            .Add(25, schema["properties"], each => new Message().Named(1, each, Schema))
            .Extensions(31, schema);

    static Message Wrap(int number, Message inner) => new Message().Add(number, inner);

    /// <summary>A null node adds nothing, and an array adds a repeated field.</summary>
    sealed class Message
    {
        readonly List<byte> _bytes = [];

        public byte[] ToArray() => [.. _bytes];

        public Message Add(int number, Message inner) => Bytes(number, inner._bytes);

        public Message Add(int number, JsonNode? node, Func<JsonNode, Message> encode)
        {
            foreach (var each in Values(node))
                Add(number, encode(each));
            return this;
        }

        public Message Text(int number, JsonNode? node)
        {
            foreach (var each in Values(node))
                Bytes(number, Encoding.UTF8.GetBytes(each.GetValue<string>()));
            return this;
        }

        public Message Flag(int number, JsonNode? node) => (bool?)node == true ? Varint(number << 3).Varint(1) : this;

        /// <summary>Gnostic represents a map as repeated pairs of name and value.</summary>
        public Message Named(int number, JsonNode? map, Func<JsonNode, Message> encode)
        {
            foreach (var (name, value) in map?.AsObject() ?? [])
                Add(number, new Message().Text(1, name).Add(2, value, encode));
            return this;
        }

        /// <summary>Their values are YAML text, of which JSON is a subset.</summary>
        public Message Extensions(int number, JsonNode owner)
        {
            foreach (
                var (name, value) in owner.AsObject().Where(each => each.Key.StartsWith("x-", StringComparison.Ordinal))
            )
                Add(number, new Message().Text(1, name).Add(2, new Message().Text(2, value?.ToJsonString())));
            return this;
        }

        static IEnumerable<JsonNode> Values(JsonNode? node) =>
            node is JsonArray items ? items.OfType<JsonNode>()
            : node is null ? []
            : [node];

        Message Bytes(int number, IReadOnlyCollection<byte> bytes)
        {
            Varint(number << 3 | 2).Varint(bytes.Count)._bytes.AddRange(bytes);
            return this;
        }

        Message Varint(int value)
        {
            for (; value > 127; value >>= 7)
                _bytes.Add((byte)(value | 128));
            _bytes.Add((byte)value);
            return this;
        }
    }
}
