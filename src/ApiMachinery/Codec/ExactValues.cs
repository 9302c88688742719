using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Records;

namespace Orchestrator.ApiMachinery.Codec;

/// <summary>
/// Keeps what a record can't say of a field that it declares: an explicit <c>false</c> or <c>""</c>, or that a value is
/// only its own default. The differences are noted among the record's other fields, and hold as long as the declared
/// value stays what it was. Most objects have none.
/// </summary>
public static class ExactValues
{
    /// <summary>Values of the record that the client's object does not have.</summary>
    const string Omitted = "$omitted";

    /// <summary>Values of the client's object that the record does not have.</summary>
    const string Restored = Model.Schema.ExtensionValues.Restored;

    /// <summary>In the record itself, not below it.</summary>
    internal static bool AreIn(object record) =>
        record is Model.Schema.Extensible { OtherFields: { } others }
        && (others.ContainsKey(Omitted) || others.ContainsKey(Restored));

    public static bool MayBeIn(ReadOnlySpan<byte> json) =>
        json.IndexOf("\"$omitted\""u8) >= 0 || json.IndexOf("\"$restored\""u8) >= 0;

    /// <summary>
    /// The paths in a client's object that would be mistaken for notes. Decoding drops unknown fields, so only a field
    /// that upstream leaves free-form can have them, such as a ControllerRevision's data.
    /// </summary>
    public static IEnumerable<string> ReservedIn(JsonNode? wanted, FieldType? record, string path = "") =>
        (wanted, record) switch
        {
            (JsonArray items, not null) => items.SelectMany((item, i) => ReservedIn(item, record, $"{path}[{i}]")),
            (JsonObject fields, not null) => fields.SelectMany(field =>
                field.Key is Omitted or Restored
                    ? [$"{path}.{field.Key}".TrimStart('.')]
                    : ReservedIn(field.Value, record.RecordAt(field.Key), $"{path}.{field.Key}")
            ),
            _ => [],
        };

    /// <summary>Notes in <paramref name="stored"/> what it takes to show <paramref name="wanted"/>.</summary>
    /// <param name="shown">What would be shown without notes.</param>
    /// <returns>Whether anything was noted.</returns>
    public static bool Note(
        JsonObject stored,
        JsonObject shown,
        JsonObject wanted,
        FieldType record,
        params string[] except
    )
    {
        var noted = false;
        foreach (var name in shown.Concat(wanted).Select(field => field.Key).Except(except))
        {
            if (JsonNode.DeepEquals(shown[name], wanted[name]) || JsonNode.DeepEquals(stored[name], wanted[name]))
                continue;
            switch (record.RecordAt(name), stored[name], shown[name], wanted[name])
            {
                case ({ } inner, JsonObject have, JsonObject show, JsonObject want):
                    noted |= Note(have, show, want, inner);
                    break;
                case ({ } inner, JsonArray have, JsonArray show, JsonArray want)
                    when have.Count == want.Count && show.Count == want.Count:
                    for (var i = 0; i < have.Count; i++)
                        noted |=
                            (have[i], show[i], want[i]) is (JsonObject a, JsonObject b, JsonObject c)
                            && Note(a, b, c, inner);
                    break;
                default:
                    Add(stored, Omitted, name, stored[name]);
                    Add(stored, Restored, name, wanted[name]);
                    noted = true;
                    break;
            }
        }

        return noted;
    }

    /// <summary>Takes the notes out of a stored object.</summary>
    /// <param name="apply">False leaves the declared values as they are.</param>
    public static void Resolve(JsonObject stored, FieldType record, bool apply)
    {
        foreach (var (name, value) in stored)
        {
            if (value is JsonValue || record.RecordAt(name) is not { } inner)
                continue;
            foreach (var item in (value as JsonArray ?? Enumerable.Repeat(value, 1)).OfType<JsonObject>())
                Resolve(item, inner, apply);
        }

        stored.Remove(Omitted, out var omitted);
        stored.Remove(Restored, out var restored);
        if (!apply)
            return;
        foreach (var (name, value) in omitted as JsonObject ?? [])
        {
            if (JsonNode.DeepEquals(stored[name], value))
                stored.Remove(name);
        }

        foreach (var (name, value) in restored as JsonObject ?? [])
            stored.TryAdd(name, value?.DeepClone());
    }

    static void Add(JsonObject stored, string note, string name, JsonNode? value)
    {
        if (value is not null)
            (stored[note] ??= new JsonObject())[name] = value.DeepClone();
    }
}
