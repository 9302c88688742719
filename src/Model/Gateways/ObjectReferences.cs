using System.Text.Json;
using Orchestrator.Model.Schema;

namespace Orchestrator.Model.Gateways;

/// <summary>Reads the group and kind of the Gateway API's references.</summary>
public static class ObjectReferences
{
    /// <summary>Whether it names this group and kind, or leaves them to their defaults.</summary>
    public static bool RefersTo(this Extensible reference, string group, string kind) =>
        Has(reference, "group", group) && Has(reference, "kind", kind);

    static bool Has(Extensible reference, string field, string expected) =>
        reference.OtherFields?.GetValueOrDefault(field)
            is not { ValueKind: not (JsonValueKind.Undefined or JsonValueKind.Null) } value
        || (value.ValueKind == JsonValueKind.String && value.ValueEquals(expected));
}
