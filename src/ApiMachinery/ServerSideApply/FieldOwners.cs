using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Codec;

namespace Orchestrator.ApiMachinery.ServerSideApply;

/// <summary>
/// An object's <c>metadata.managedFields</c>. They are as large as the object, so a write keeps them beside its
/// document and does not patch, decode and compare them with it.
/// </summary>
public sealed class FieldOwners
{
    /// <summary>The object, its metadata, the list and an entry.</summary>
    const int LevelsAboveFields = 4;

    internal FieldOwners(List<ManagedEntry> entries) => Entries = entries;

    public static FieldOwners None { get; } = new([]);

    public bool AreTooDeep => Entries.Exists(entry => LevelsAboveFields + entry.Fields.Depth > RecordReader.MaxDepth);

    internal List<ManagedEntry> Entries { get; }

    public static FieldOwners Of(IReadOnlyList<JsonElement> stored) => new(ManagedFields.Read(stored));

    /// <summary>Takes them out of a document. A client may replace or clear them.</summary>
    /// <returns>Null if it has no valid ones: a client that does not know them must not lose them.</returns>
    public static FieldOwners? TakeFrom(JsonObject document)
    {
        var list = ManagedFields.ListIn(document);
        RemoveFrom(document);
        return list is [] or [JsonObject { Count: 0 }] ? None
            : ManagedFields.Read(list) is [_, ..] sent ? new(sent)
            : null;
    }

    public static void RemoveFrom(JsonObject document) =>
        (document["metadata"] as JsonObject)?.Remove(ManagedFields.Name);

    public IReadOnlyList<JsonElement> Encode() => ManagedFields.Encode(Entries);

    /// <summary>Whether storing these in place of those would change only times.</summary>
    public bool Match(IReadOnlyList<JsonElement> stored)
    {
        JsonObject before = new()
        {
            ["metadata"] = new JsonObject
            {
                [ManagedFields.Name] = new JsonArray([.. stored.Select(Decoding.JsonScalars.NodeOf)]),
            },
        };
        return FieldTracking.WithoutTimeOnlyChanges(before, ManagedFields.Replace([], Entries)) == before;
    }
}
