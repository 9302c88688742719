using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Orchestrator.Kubernetes.Conformance.Client;

/// <summary>Builds and compares objects with short YAML fragments.</summary>
public static partial class Objects
{
    /// <summary>
    /// The members of a flow mapping, without its braces. <c>$0</c> is the first argument. An unquoted key with dots
    /// is a path, in which a number is a position in an existing list.
    /// </summary>
    public static JsonObject Yaml(string members, params object?[] arguments) =>
        Parse(
            $"{{{Placeholder().Replace(members, match => JsonSerializer.Serialize(arguments[match.Value[1] - '0']))}}}"
        );

    public static JsonObject Parse(string yaml)
    {
        var parser = new Parser(new StringReader(yaml));
        parser.Consume<StreamStart>();
        parser.Consume<DocumentStart>();
        return Read(parser)?.AsObject() ?? [];
    }

    /// <summary>A copy with these members merged in. Lists are replaced, and null removes.</summary>
    public static JsonObject With(this JsonNode original, string members, params object?[] arguments) =>
        Merge(original.DeepClone(), Yaml(members, arguments), keepNull: false)!.AsObject(); // two objects merge into one

    /// <summary>
    /// Whether these members are there. Each element of a list has to match some element, and an empty list only an
    /// empty one. Null, 0 and an empty list also match what is absent.
    /// </summary>
    public static bool Has(this JsonNode actual, string members, params object?[] arguments) =>
        Matches(actual, Yaml(members, arguments));

    /// <summary>Asserts <see cref="Has"/>.</summary>
    public static T Shows<T>(this T actual, string members, params object?[] arguments)
        where T : JsonNode => actual.Shows(Yaml(members, arguments));

    public static T Shows<T>(this T actual, JsonObject expected)
        where T : JsonNode
    {
        if (!Matches(actual, expected))
            Assert.Fail(
                $"expected {expected.ToJsonString()}\nin {actual.With("metadata.managedFields: null").ToJsonString()}"
            );
        return actual;
    }

    public static JsonNode Node(this JsonNode json, string path) =>
        Find(json, path) ?? throw Xunit.Sdk.FailException.ForFailure($"no {path} in {json.ToJsonString()}");

    public static string Text(this JsonNode json, string path) => $"{json.Node(path)}";

    public static IReadOnlyList<JsonNode> Items(this JsonNode json, string path = "items") =>
        [.. Find(json, path)?.AsArray().OfType<JsonNode>() ?? []];

    public static string Name(this JsonNode json) => json.Text("metadata.name");

    public static string Uid(this JsonNode json) => json.Text("metadata.uid");

    public static string Version(this JsonNode json) => json.Text("metadata.resourceVersion");

    public static string[] Names(this IEnumerable<JsonNode> objects) =>
        [.. objects.Select(Name).Order(StringComparer.Ordinal)];

    public static string Base64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));

    /// <summary>In cores or bytes.</summary>
    public static decimal Quantity(string text) =>
        text switch
        {
            [.. var number, 'm'] => decimal.Parse(number) / 1000,
            [.. var number, var unit, 'i'] => decimal.Parse(number) * (1L << (10 * (" KMGT".IndexOf(unit)))),
            _ => decimal.Parse(text),
        };

    /// <summary>Asserts a failure whose message contains all these parts.</summary>
    public static void Rejected(this ApiResponse response, int code, params string[] parts)
    {
        Assert.True(response.Code == code, $"expected {code}, got {response.Code}: {response.Text}");
        var message = response.Body.Text("message");
        Assert.All(parts, part =>
            Assert.True(message.Contains(part, StringComparison.Ordinal), $"no '{part}' in: {message}")
        );
    }

    /// <summary>Like <see cref="ApiResponse.Succeeded"/>, but an assertion, so that it can be retried.</summary>
    public static JsonObject Accepted(this ApiResponse response)
    {
        Assert.True(response.Code is >= 200 and < 300, $"{response.Code}: {response.Text}");
        return response.Body;
    }

    static JsonNode? Find(JsonNode json, string path) => path.Split('.').Aggregate((JsonNode?)json, Child);

    static JsonNode? Child(JsonNode? parent, string key) =>
        parent is JsonArray list ? list.ElementAtOrDefault(int.Parse(key)) : (parent as JsonObject)?[key];

    static bool Matches(JsonNode? actual, JsonNode? expected) =>
        expected switch
        {
            null => actual is null,
            JsonObject members => members.Count == 0
                ? actual is JsonObject
                : members.All(each => Matches(Child(actual, each.Key), each.Value)),
            JsonArray { Count: 0 } => actual is null or JsonArray { Count: 0 },
            JsonArray wanted => actual is JsonArray list
                && wanted.All(each => list.Any(element => Matches(element, each))),
            _ => actual is null ? expected.ToJsonString() == "0" : actual.ToJsonString() == expected.ToJsonString(),
        };

    static JsonNode? Merge(JsonNode? target, JsonNode? change, bool keepNull)
    {
        if (change is not JsonObject members || target is JsonValue)
            return change?.DeepClone();
        target ??= new JsonObject();
        foreach (var (key, value) in members)
        {
            var merged = Merge(Child(target, key)?.DeepClone(), value, keepNull);
            if (target is JsonArray list)
                list[int.Parse(key)] = merged;
            else if (merged is not null || keepNull)
                target[key] = merged;
            else
                target.AsObject().Remove(key);
        }

        return target;
    }

    static JsonNode? Read(Parser parser)
    {
        if (parser.TryConsume<Scalar>(out var scalar))
            return scalar.Style == ScalarStyle.Plain && Literal().IsMatch(scalar.Value)
                ? JsonNode.Parse(scalar.Value)
                : scalar.Value;
        if (parser.TryConsume<SequenceStart>(out _))
        {
            var list = new JsonArray();
            while (!parser.TryConsume<SequenceEnd>(out _))
                list.Add(Read(parser));
            return list;
        }

        parser.Consume<MappingStart>();
        var result = new JsonObject();
        while (!parser.TryConsume<MappingEnd>(out _))
        {
            var key = parser.Consume<Scalar>();
            var path = key.Style == ScalarStyle.Plain ? key.Value.Split('.') : [key.Value];
            Merge(
                result,
                Enumerable.Reverse(path).Aggregate(Read(parser), (inner, name) => new JsonObject { [name] = inner }),
                keepNull: true
            );
        }

        return result;
    }

    [GeneratedRegex(@"\$\d")]
    private static partial Regex Placeholder();

    [GeneratedRegex(@"^(-?(0|[1-9]\d*)|true|false|null)$")]
    private static partial Regex Literal();
}
