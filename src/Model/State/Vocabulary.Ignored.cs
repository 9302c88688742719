using System.Text.Json.Nodes;
using Orchestrator.Model.Gateways;
using Orchestrator.Model.Meta;

namespace Orchestrator.Model.State;

public sealed partial class Vocabulary
{
    /// <summary>They restrict nothing, and manifests have had them without effect in the previous release.</summary>
    static readonly (string Type, string Field)[] SafeToIgnore =
    [
        (nameof(ParentRef), "port"),
        // Nearly always the defaults, which tools spell out.
        .. from type in (string[])
            [nameof(GatewaySecret), nameof(ParentRef), nameof(HttpBackendRef), nameof(MirrorBackendRef)]
        from name in (string[])["group", "kind"]
        select (type, name),
    ];

    /// <summary>
    /// The fields of an object that this program implements, and that a release with this vocabulary would store without
    /// effect, because only its wildcard accepts them.
    /// </summary>
    public IEnumerable<(string Path, string Value)> IgnoredFields(Resource resource)
    {
        var kind = $"kind={resource.Key.Kind}";
        return IgnoredFields(
            JsonNode.Parse(ModelJson.Encode(resource)),
            TypeOf(nameof(Resource), kind),
            Own.TypeOf(nameof(Resource), kind),
            ""
        );
    }

    // Each vocabulary is followed by its own type names, which may change between releases.
    IEnumerable<(string Path, string Value)> IgnoredFields(JsonNode? node, string? type, string? ownType, string path)
    {
        if (type is null or Anything || ownType is null or Anything)
            return [];
        return node switch
        {
            JsonArray list => list.SelectMany((item, i) => IgnoredFields(item, type, ownType, $"{path}[{i}]")),
            JsonObject map => map.SelectMany(field => OfField(field.Key, field.Value)),
            _ => [],
        };

        IEnumerable<(string, string)> OfField(string name, JsonNode? value) =>
            (TypeOf(type, name), Own.TypeOf(ownType, name)) switch
            {
                (null, not null) when SafeToIgnore.Contains((ownType, name)) => [],
                (null, not null) => [($"{path}.{name}", value?.ToJsonString() ?? "null")],
                var (theirs, own) => IgnoredFields(
                    value,
                    theirs ?? TypeOf(type, Any),
                    own ?? Own.TypeOf(ownType, Any),
                    $"{path}.{name}"
                ),
            };
    }

    string? TypeOf(string type, string word) => _types.GetValueOrDefault(type)?.GetValueOrDefault(word);
}
