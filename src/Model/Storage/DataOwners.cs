using System.Runtime.CompilerServices;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage.Operations;

namespace Orchestrator.Model.Storage;

/// <summary>Ties volumes and snapshots to a namespace's uid, so that a later namespace of the name does not get them.</summary>
public static class DataOwners
{
    /// <summary>On a volume: its namespace's uid. On a Namespace that an undo has recreated: its first uid.</summary>
    public const string Owner = VolumeOperations.Group + "/owner";

    /// <summary>On a Namespace, "true": it also gets the data of other namespaces that had its name.</summary>
    public const string Inherit = VolumeOperations.Group + "/inherit-data";

    /// <summary>On a VolumeRestore, "true": its author may read the data of every namespace.</summary>
    public const string AnyOwner = VolumeOperations.Group + "/any-owner";

    static readonly ConditionalWeakTable<Record, HashSet<string>> Parsed = [];

    /// <summary>Lists what existed at the upgrade, a line each: owners, and the classes that gave them directories.</summary>
    public static ResourceKey MigrationKey { get; } = new(Record.KindName, "", "data-owners");

    public static string? IdOf(Resource home) => home.Annotation(Owner) ?? home.Metadata.Uid;

    /// <summary>Null if there is no such namespace.</summary>
    public static string? IdOf(ClusterState state, string @namespace) =>
        Find(state, @namespace) is { } home ? IdOf(home) : null;

    /// <summary>Whether data that was written under this name belongs to the namespace that has the name now.</summary>
    /// <param name="owner">Null or empty for data of an earlier release.</param>
    public static bool Owns(ClusterState state, string @namespace, string? owner) =>
        Find(state, @namespace)?.Annotation(Inherit) == "true"
        || (
            string.IsNullOrEmpty(owner)
                ? WasMigrated(state, IdOf(state, @namespace) ?? "")
                : owner == IdOf(state, @namespace)
        );

    /// <summary>Whether the claim's namespace got directories for its class before the upgrade.</summary>
    public static bool HadDirectories(ClusterState state, PersistentVolumeClaim claim) =>
        WasMigrated(state, EntryOf(state, claim));

    public static string HowToInherit(string @namespace) =>
        $"an administrator can grant it with: orch annotate namespace/{@namespace} {Inherit}=true";

    /// <summary>The record that gives existing data to the namespaces that have it now; null unless it is due.</summary>
    public static Record? Migration(ClusterState state)
    {
        if (state.Find(MigrationKey) is not null || !ClusterVersion.IsCurrent(state))
            return null;
        var classes = state
            .All<PersistentVolumeClaim>(PersistentVolumeClaim.KindName)
            .Where(claim => claim.NodeName() is not null && Provisioners.ClassProblem(state.Find, claim) is not null)
            .Select(claim => EntryOf(state, claim));
        return new()
        {
            Metadata = new() { Name = MigrationKey.Name, Uid = MigrationKey.Name },
            Data = string.Join('\n', state.All<Namespace>(Namespace.KindName).Select(IdOf).Union(classes)),
        };
    }

    /// <param name="value">Null removes the annotation.</param>
    public static T With<T>(T resource, string annotation, string? value)
        where T : Resource
    {
        if (resource.Annotation(annotation) == value)
            return resource;
        var annotations = resource.Metadata.Annotations.Where(each => each.Key != annotation).ToDictionary();
        if (value is not null)
            annotations[annotation] = value;
        return (T)((Resource)resource with { Metadata = resource.Metadata with { Annotations = annotations } });
    }

    /// <summary>The volume as data of this namespace. If that does not exist yet, the volume keeps its owner.</summary>
    public static PersistentVolume OwnedBy(this PersistentVolume volume, ClusterState state, string @namespace) =>
        With(volume, Owner, IdOf(state, @namespace) ?? volume.Annotation(Owner));

    static string EntryOf(ClusterState state, PersistentVolumeClaim claim) =>
        $"{IdOf(state, claim.Namespace)}/{claim.Spec.StorageClassName}";

    static Resource? Find(ClusterState state, string @namespace) => state.Find(new(Namespace.KindName, "", @namespace));

    static bool WasMigrated(ClusterState state, string entry) =>
        state.Find(MigrationKey) is not Record record
        || Parsed.GetValue(record, static each => [.. each.Data.Split('\n')]).Contains(entry);
}
