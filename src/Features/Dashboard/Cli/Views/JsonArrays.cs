using System.Text.Json.Nodes;

namespace Orchestrator.Cli.Dashboard.Views;

static class JsonArrays
{
    public static JsonArray ToJson(this IEnumerable<JsonNode?> items) => new([.. items]);

    public static JsonArray ToJson(this IEnumerable<string?> items) => new([.. items.Select(each => (JsonNode?)each)]);
}
