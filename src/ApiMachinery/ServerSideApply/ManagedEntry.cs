using System.Globalization;
using System.Text.Json;
using Orchestrator.ApiMachinery.Codec;
using Orchestrator.ApiMachinery.Patching;

namespace Orchestrator.ApiMachinery.ServerSideApply;

/// <summary>One element of <c>metadata.managedFields</c>.</summary>
sealed record ManagedEntry(
    string Manager,
    bool IsApply,
    string ApiVersion,
    string Subresource,
    DateTimeOffset? Time,
    FieldSet Fields
)
{
    /// <summary>
    /// An applier has one entry whichever version it uses; an updater has one for each version. The punctuation makes
    /// it sort as Kubernetes sorts the owners in a conflict: a subresource before the main resource.
    /// </summary>
    public string Id =>
        $"{JsonValues.Quote(Manager)},{Operation},{JsonValues.Quote(IsApply ? "" : ApiVersion)}"
        + (Subresource is "" ? ";" : $",{Subresource}");

    /// <summary>Equal where <see cref="Id"/> is.</summary>
    public (string, bool, string, string) Identity => (Manager, IsApply, IsApply ? "" : ApiVersion, Subresource);

    /// <summary>What entries are sorted by: times are stored in whole seconds.</summary>
    public long Seconds => Time?.ToUnixTimeSeconds() ?? 0;

    string Operation => IsApply ? "Apply" : "Update";

    public static ManagedEntry Of(FieldOwner owner, bool isApply, FieldSet fields) =>
        new(
            owner.Manager is "" ? "unknown" : owner.Manager,
            isApply,
            owner.ApiVersion,
            owner.Subresource,
            owner.Time,
            fields
        );

    /// <summary>Null if the entry is invalid.</summary>
    public static ManagedEntry? Parse(JsonElement entry)
    {
        if (entry.ValueKind != JsonValueKind.Object)
            return null;
        var (operation, version) = (Text("operation"), Text("apiVersion"));
        if (operation is not ("Apply" or "Update") || version is "" || Text("fieldsType") != "FieldsV1")
            return null;
        if (FieldSet.Parse(Field("fieldsV1")) is not { } fields)
            return null;
        var hasTime = DateTimeOffset.TryParse(
            Text("time"),
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal,
            out var time
        );
        return new(Text("manager"), operation == "Apply", version, Text("subresource"), hasTime ? time : null, fields);

        JsonElement Field(string name) => entry.TryGetProperty(name, out var value) ? value : default;

        string Text(string name) =>
            Field(name) is { ValueKind: JsonValueKind.String } text ? $"{text.GetString()}" : "";
    }

    public JsonElement ToJson()
    {
        using var scratch = new Scratch(default);
        var json = scratch.Writer;
        json.WriteStartObject();
        if (Manager.Length > 0)
            json.WriteString("manager"u8, Manager);
        json.WriteString("operation"u8, Operation);
        json.WriteString("apiVersion"u8, ApiVersion);
        if (Time is { } time)
            json.WriteString("time"u8, time.UtcDateTime.ToString("s", CultureInfo.InvariantCulture) + "Z");
        json.WriteString("fieldsType"u8, "FieldsV1"u8);
        json.WritePropertyName("fieldsV1"u8);
        Fields.WriteTo(json);
        if (Subresource.Length > 0)
            json.WriteString("subresource"u8, Subresource);
        json.WriteEndObject();
        return JsonElement.Parse(scratch.Written, ManagedFields.AnyDepth);
    }

    /// <summary>As a conflict names it.</summary>
    public override string ToString() =>
        JsonValues.Quote(Manager)
        + (Subresource.Length > 0 ? $" with subresource {JsonValues.Quote(Subresource)}" : "")
        + (IsApply ? "" : $" using {ApiVersion}");
}
