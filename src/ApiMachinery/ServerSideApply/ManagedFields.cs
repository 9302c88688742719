using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Patching;

namespace Orchestrator.ApiMachinery.ServerSideApply;

/// <summary>Reads, edits and writes the list in <c>metadata.managedFields</c>.</summary>
static class ManagedFields
{
    /// <summary>As in Kubernetes. Clients with changing names would otherwise grow an object without bound.</summary>
    const int MaxUpdaters = 10;

    public const string Name = "managedFields";

    const string OldUpdaters = "ancient-changes";

    static readonly Comparer<ManagedEntry> StoredOrder = Comparer<ManagedEntry>.Create(
        (one, other) =>
            one.IsApply != other.IsApply ? other.IsApply.CompareTo(one.IsApply)
            : one.Seconds != other.Seconds ? one.Seconds.CompareTo(other.Seconds)
            : one.Manager != other.Manager ? string.CompareOrdinal(one.Manager, other.Manager)
            : one.ApiVersion != other.ApiVersion ? string.CompareOrdinal(one.ApiVersion, other.ApiVersion)
            : string.CompareOrdinal(one.Subresource, other.Subresource)
    );

    /// <summary>Whoever stores an entry checks its depth.</summary>
    public static JsonDocumentOptions AnyDepth { get; } = new() { MaxDepth = 1000 };

    public static JsonArray? ListIn(JsonObject? @object) => JsonValues.Field(@object?["metadata"], Name) as JsonArray;

    public static List<ManagedEntry> Read(JsonObject? @object) => Read(ListIn(@object));

    public static List<ManagedEntry> Read(JsonArray? list) =>
        list is null ? [] : Read(JsonElement.Parse(list.ToJsonString(), AnyDepth).EnumerateArray());

    /// <summary>Empty if any entry is invalid. Of entries with one identity the last counts.</summary>
    public static List<ManagedEntry> Read(IEnumerable<JsonElement> list)
    {
        Dictionary<(string, bool, string, string), ManagedEntry> entries = [];
        foreach (var json in list)
        {
            if (ManagedEntry.Parse(json) is not { } entry)
                return [];
            entries[entry.Identity] = entry;
        }
        return [.. entries.Values];
    }

    public static JsonElement[] Encode(IEnumerable<ManagedEntry> entries) =>
        [.. entries.Where(entry => !entry.Fields.IsEmpty).Order(StoredOrder).Select(entry => entry.ToJson())];

    /// <summary>A copy of the object with these entries.</summary>
    public static JsonObject Write(JsonObject @object, IEnumerable<ManagedEntry> entries)
    {
        var metadata = new JsonObject();
        foreach (var (name, value) in @object["metadata"] as JsonObject ?? [])
            if (name != Name)
                metadata[name] = value?.DeepClone();

        var copy = new JsonObject();
        foreach (var (name, value) in @object)
            copy[name] = name == "metadata" ? null : value?.DeepClone();
        copy["metadata"] = metadata;
        return Replace(copy, entries);
    }

    /// <summary>Gives the object itself these entries.</summary>
    public static JsonObject Replace(JsonObject @object, IEnumerable<ManagedEntry> entries)
    {
        if (@object["metadata"] is not JsonObject metadata)
            @object["metadata"] = metadata = [];
        metadata.Remove(Name);
        if (Encode(entries) is [_, ..] list)
            metadata[Name] = new JsonArray([.. list.Select(each => JsonObject.Create(each))]);
        return @object;
    }

    /// <summary>Takes changed fields away from their owners.</summary>
    public static List<ManagedEntry> Without(this IEnumerable<ManagedEntry> entries, FieldChanges changes) =>
        [
            .. entries
                .Select(entry => entry with { Fields = entry.Fields.Except(changes.Written).Except(changes.Removed) })
                .Where(entry => !entry.Fields.IsEmpty),
        ];

    /// <summary>Adds fields to the entry with the same identity, or adds the entry.</summary>
    public static List<ManagedEntry> With(this List<ManagedEntry> entries, ManagedEntry added)
    {
        if (added.Fields.IsEmpty)
            return entries;
        var own = entries.Find(entry => entry.Identity == added.Identity);
        return own is null
            ? [.. entries, added]
            :
            [
                .. entries.Where(entry => entry.Identity != added.Identity),
                added with
                {
                    Fields = FieldSet.Union(own.Fields, added.Fields),
                },
            ];
    }

    /// <summary>Merges the oldest updaters into one entry for each version until at most ten are left.</summary>
    public static List<ManagedEntry> Capped(this List<ManagedEntry> entries)
    {
        var excess = entries.Count(entry => !entry.IsApply) - MaxUpdaters;
        if (excess <= 0)
            return entries;
        var updaters = entries
            .Where(entry => !entry.IsApply)
            .OrderBy(entry => entry.Seconds)
            .ThenBy(entry => entry.Id, StringComparer.Ordinal)
            .ToList();
        var oldest = updaters
            .Where(entry => entry is { Manager: OldUpdaters, Subresource: "" })
            .ToDictionary(entry => entry.ApiVersion, entry => new List<ManagedEntry> { entry });
        var kept = entries.Where(entry => entry.IsApply).ToList();
        foreach (var entry in updaters.Where(entry => entry is not { Manager: OldUpdaters, Subresource: "" }))
        {
            if (excess == 0)
                kept.Add(entry);
            else if (!oldest.TryAdd(entry.ApiVersion, [entry]))
            {
                oldest[entry.ApiVersion].Add(entry);
                excess--;
            }
        }
        return [.. kept, .. oldest.Values.Select(Merged)];

        static ManagedEntry Merged(List<ManagedEntry> group) =>
            group is [var only]
                ? only
                : group[^1] with
                {
                    Manager = OldUpdaters,
                    Subresource = "",
                    Fields = FieldSet.Union(group.Select(entry => entry.Fields)),
                };
    }
}
