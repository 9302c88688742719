using System.Globalization;
using System.Text.Json.Nodes;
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
    public static ManagedEntry? Parse(JsonNode? entry)
    {
        if (
            Text("operation") is not ("Apply" or "Update")
            || Text("apiVersion") is ""
            || Text("fieldsType") != "FieldsV1"
        )
            return null;
        if (FieldSet.Parse(JsonValues.Field(entry, "fieldsV1")) is not { } fields)
            return null;
        var hasTime = DateTimeOffset.TryParse(
            Text("time"),
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal,
            out var time
        );
        var isApply = Text("operation") == "Apply";
        return new(Text("manager"), isApply, Text("apiVersion"), Text("subresource"), hasTime ? time : null, fields);

        string Text(string name) => JsonValues.TextOf(JsonValues.Field(entry, name)) ?? "";
    }

    public JsonObject ToJson()
    {
        var json = new JsonObject();
        if (Manager.Length > 0)
            json["manager"] = Manager;
        json["operation"] = Operation;
        json["apiVersion"] = ApiVersion;
        if (Time is { } time)
            json["time"] = time.UtcDateTime.ToString("s", CultureInfo.InvariantCulture) + "Z";
        json["fieldsType"] = "FieldsV1";
        json["fieldsV1"] = Fields.ToFieldsV1();
        if (Subresource.Length > 0)
            json["subresource"] = Subresource;
        return json;
    }

    /// <summary>As a conflict names it.</summary>
    public override string ToString() =>
        JsonValues.Quote(Manager)
        + (Subresource.Length > 0 ? $" with subresource {JsonValues.Quote(Subresource)}" : "")
        + (IsApply ? "" : $" using {ApiVersion}");
}
