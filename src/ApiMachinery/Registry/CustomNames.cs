using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Schemas;

namespace Orchestrator.ApiMachinery.Registry;

/// <summary>The names that a CRD asks for, or those of them that it got. One that it did not get is empty.</summary>
public sealed record CustomNames(
    string Plural,
    string Singular,
    string Kind,
    string ListKind,
    IReadOnlyList<string> ShortNames,
    IReadOnlyList<string> Categories
)
{
    public IEnumerable<string> Resources => [Plural, Singular, .. ShortNames];

    public static CustomNames From(JsonNode? json) =>
        new(
            json.StringIn("plural"),
            json.StringIn("singular"),
            json.StringIn("kind"),
            json.StringIn("listKind"),
            json.StringsIn("shortNames"),
            json.StringsIn("categories")
        );

    /// <summary><c>orch apply</c> stores a CRD without its defaults.</summary>
    public CustomNames WithDefaults() =>
        this with
        {
            Singular = Singular.Length > 0 ? Singular : Kind.ToLowerInvariant(),
            ListKind = ListKind.Length > 0 || Kind.Length == 0 ? ListKind : $"{Kind}List",
        };

    public JsonObject ToJson() =>
        new()
        {
            ["plural"] = Plural,
            ["singular"] = Singular,
            ["shortNames"] = ShortNames.ToJsonStrings(),
            ["kind"] = Kind,
            ["listKind"] = ListKind,
            ["categories"] = Categories.ToJsonStrings(),
        };
}
