using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Decoding;
using Orchestrator.ApiMachinery.Patching;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiMachinery.Schemas;

namespace Orchestrator.ApiMachinery.ServerSideApply;

/// <summary>
/// Server-side apply, and the record in <c>metadata.managedFields</c> of who set which field. Paths are not converted
/// between the versions of a kind: an entry of another version owns the fields that have the same path in both.
/// </summary>
public static class FieldTracking
{
    /// <summary>Owns what an untracked object had at its first apply.</summary>
    const string BeforeFirstApply = "before-first-apply";

    const string ScaleVersion = "autoscaling/v1";

    static readonly ConditionalWeakTable<ResourceDefinition, JsonObject> EmptyObjects = [];

    /// <summary>Records a create, update or patch. Both objects are decoded and defaulted.</summary>
    /// <param name="live">Null for a create.</param>
    /// <param name="updated">Loses its entries.</param>
    /// <param name="stored">Those of the live object.</param>
    public static FieldOwners Update(
        JsonObject? live,
        JsonObject updated,
        Func<FieldOwners> stored,
        ResourceDefinition resource,
        FieldOwner owner
    )
    {
        var sent = FieldOwners.TakeFrom(updated);
        var entries = ((owner.Subresource.Length > 0 ? null : sent) ?? stored()).Entries;
        return live is not null && entries.Count == 0
            ? FieldOwners.None
            : new(AfterUpdate(Reconciled(entries, resource), live ?? EmptyObject(resource), updated, resource, owner));
    }

    /// <summary>The same for objects that have their entries.</summary>
    /// <param name="updated">Gets the new entries, and is returned.</param>
    public static JsonObject Update(
        JsonObject? live,
        JsonObject updated,
        ResourceDefinition resource,
        FieldOwner owner
    ) =>
        ManagedFields.Replace(
            updated,
            Update(live, updated, () => new(ManagedFields.Read(live)), resource, owner).Entries
        );

    /// <summary>Merges a configuration into the live object. The result is not yet decoded or defaulted.</summary>
    /// <param name="live">Without its entries; null for a create.</param>
    /// <param name="force">Takes fields from their owners instead of failing with a conflict.</param>
    public static (JsonObject Merged, FieldOwners Owners) Apply(
        JsonObject? live,
        FieldOwners stored,
        JsonObject applied,
        ResourceDefinition resource,
        FieldOwner owner,
        bool force
    )
    {
        AppliedConfiguration.Validate(applied, resource);
        var (schema, reset) = (resource.Schema, UntrackedFields.Reset(resource, owner.Subresource));
        var before = live ?? EmptyObject(resource);
        var entries = Reconciled(stored.Entries, resource);
        if (live is not null && entries.Count == 0)
            entries = AfterUpdate(
                [],
                EmptyObject(resource),
                before,
                resource,
                owner with
                {
                    Manager = BeforeFirstApply,
                }
            );

        var applier = ManagedEntry.Of(
            owner,
            isApply: true,
            StructuredMerge.FieldsOf(applied, schema).ExceptSubtrees(reset)
        );
        var id = applier.Identity;
        var (last, others) = (
            entries.Find(entry => entry.Identity == id),
            entries.FindAll(entry => entry.Identity != id)
        );
        var merged = StructuredMerge.Merge(before, applied, schema);
        if (last is not null && !last.Fields.Except(applier.Fields).IsEmpty)
        {
            var owned = FieldSet.Union(others.Append(applier).Select(entry => entry.Fields));
            merged = StructuredMerge.Prune(merged, last.Fields, owned, schema);
        }

        var changes = FieldChanges.Between(before, merged, schema).ExceptSubtrees(reset);
        var isKubectl = owner.Manager == LastApplied.Kubectl;
        if (!force)
            ApplyConflicts.RequireNone(
                others,
                isKubectl ? changes.Written.Except(LastApplied.UnchangedFields(before, resource)) : changes.Written
            );
        applier = applier with
        {
            Fields = applier.Fields.Except(UntrackedFields.Identity),
            Time = JsonValues.Equal(before, merged) ? last?.Time : owner.Time,
        };
        if (isKubectl)
            LastApplied.Refresh(merged, applied);
        return (merged, new([.. others.Without(changes), applier]));
    }

    /// <summary>Records a write to <c>/scale</c> in the parent object.</summary>
    /// <param name="owner">Only its manager counts: the entry has the parent's version and, as in Kubernetes, no time.</param>
    public static JsonObject Scale(
        JsonObject live,
        JsonObject updated,
        FieldOwner owner,
        bool apply,
        bool force,
        string path = ".spec.replicas"
    )
    {
        var replicas = FieldSet.OfPaths(path.TrimStart('.'));
        var version = JsonValues.TextOf(live["apiVersion"]) ?? owner.ApiVersion;
        var writer = ManagedEntry.Of(owner with { ApiVersion = version, Subresource = "scale" }, apply, replicas) with
        {
            Time = null,
        };
        var entries = ManagedFields.Read(live);
        var isOwned = entries.Exists(entry => !entry.Fields.Intersect(replicas).IsEmpty);
        var taken = new FieldChanges(replicas, FieldSet.Empty);
        // A Scale omits zero replicas. Scaling to zero therefore removes the field, and applying zero adds it.
        var (before, after) = (ReplicasOf(live), ReplicasOf(updated));
        if (!apply)
        {
            if (isOwned && before != after)
                entries = after == "0" ? entries.Without(taken) : entries.Without(taken).With(writer);
            return ManagedFields.Write(updated, entries);
        }

        if (!isOwned && before != "0")
            entries = entries.With(writer with { Manager = BeforeFirstApply, IsApply = false });
        if (before != after || after == "0")
        {
            var others = entries.Where(entry => entry.Id != writer.Id);
            if (!force)
                ApplyConflicts.RequireNone(others.Select(entry => entry with { ApiVersion = ScaleVersion }), replicas);
            entries = entries.Without(taken);
        }
        return ManagedFields.Write(updated, entries.With(writer));

        string ReplicasOf(JsonObject parent) => JsonValues.Canonical(parent.Descendant(path) ?? 0);
    }

    /// <summary>The live object itself if only the times in managedFields differ, so that nothing is written.</summary>
    public static JsonObject WithoutTimeOnlyChanges(JsonObject live, JsonObject updated)
    {
        var isSame =
            EqualExcept(live["metadata"], updated["metadata"], "managedFields")
            && EqualExcept(live, updated, "metadata")
            && Entries(live) is var before
            && Entries(updated) is var after
            && before.Count == after.Count
            && before.Zip(after).All(pair => EqualExcept(pair.First, pair.Second, "time"));
        return isSame ? live : updated;

        // The stored order depends on the times.
        static List<JsonNode?> Entries(JsonObject @object) =>
            [.. (ManagedFields.ListIn(@object) ?? []).OrderBy(Identity, StringComparer.Ordinal)];

        static string Identity(JsonNode? entry) =>
            $"{JsonValues.Field(entry, "manager")} {JsonValues.Field(entry, "operation")} "
            + $"{JsonValues.Field(entry, "apiVersion")} {JsonValues.Field(entry, "subresource")}";
    }

    static bool EqualExcept(JsonNode? left, JsonNode? right, string except)
    {
        if (left is not JsonObject one || right is not JsonObject other)
            return JsonValues.Equal(left, right);
        foreach (var (name, value) in one)
            if (name != except && !(other.TryGetPropertyValue(name, out var match) && JsonValues.Equal(value, match)))
                return false;
        return one.Count - (one.ContainsKey(except) ? 1 : 0) == other.Count - (other.ContainsKey(except) ? 1 : 0);
    }

    static List<ManagedEntry> AfterUpdate(
        List<ManagedEntry> entries,
        JsonObject before,
        JsonObject after,
        ResourceDefinition resource,
        FieldOwner owner
    )
    {
        var changes = FieldChanges
            .Between(before, after, resource.Schema)
            .ExceptSubtrees(UntrackedFields.Reset(resource, owner.Subresource));
        var updater = ManagedEntry.Of(owner, isApply: false, changes.Written.Except(UntrackedFields.Identity));
        return entries.Without(changes).With(updater).Capped();
    }

    static List<ManagedEntry> Reconciled(List<ManagedEntry> entries, ResourceDefinition resource) =>
        entries.ConvertAll(entry =>
            entry.ApiVersion == resource.ApiVersion
                ? entry with
                {
                    Fields = entry.Fields.WithAtomicValuesWhole(resource.Schema),
                }
                : entry
        );

    /// <summary>What a create is compared with. Nobody owns the fields that even an empty object has. It is only read.</summary>
    static JsonObject EmptyObject(ResourceDefinition resource) =>
        EmptyObjects.GetValue(resource, static each =>
            Shared(ObjectDecoder.Decode(new() { ["apiVersion"] = each.ApiVersion, ["kind"] = each.Kind }, each.Schema))
        );

    // A node creates its children at the first read, which threads must not race for.
    static JsonObject Shared(JsonObject json)
    {
        JsonValues.RequireReadable(json);
        return json;
    }
}
