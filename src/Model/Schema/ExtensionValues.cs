using System.Text.Json;

namespace Orchestrator.Model.Schema;

/// <summary>Reads the fields that <see cref="ExtensionFieldsAttribute"/> names.</summary>
public static class ExtensionValues
{
    /// <summary>Holds the values that a client of the Kubernetes API wrote and that the record leaves out.</summary>
    public const string Restored = "$restored";

    /// <summary>Whether such a client set the field to an empty value, which is not stored.</summary>
    public static bool HasExplicitEmpty(this Extensible part, string name) =>
        part.OtherFields?.GetValueOrDefault(Restored) is { ValueKind: JsonValueKind.Object } values
        && values.TryGetProperty(name, out _);

    /// <summary>Null if it is absent, empty or no string.</summary>
    public static string? ExtensionText(this Extensible part, string name) =>
        part.OtherFields?.GetValueOrDefault(name) is { ValueKind: JsonValueKind.String } value
        && value.GetString() is { Length: > 0 } text
            ? text
            : null;

    /// <summary>The elements of a list; none if it is absent or no list.</summary>
    public static IEnumerable<JsonElement> ExtensionItems(this Extensible part, string name) =>
        part.OtherFields?.GetValueOrDefault(name) is { ValueKind: JsonValueKind.Array } list
            ? list.EnumerateArray()
            : Enumerable.Empty<JsonElement>();
}
