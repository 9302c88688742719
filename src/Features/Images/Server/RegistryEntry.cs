using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Scheduling;
using Orchestrator.Oci;

namespace Orchestrator.Registry;

/// <summary>What the store knows of the registry: one Record for each blob, manifest and tag of a repository.</summary>
abstract record RegistryEntry(string Repository)
{
    /// <summary>Of all the registry's records.</summary>
    public const string Prefix = "registry-";

    static readonly ConditionalWeakTable<Record, RegistryEntry> Parsed = [];

    public abstract ResourceKey Key();

    public string ToJson() => JsonSerializer.Serialize(this, GetType(), EntryJson.Default);

    /// <summary>Null for any other object.</summary>
    public static RegistryEntry? From(Resource? resource) =>
        resource is Record record && TypeOf(record.Name) is { } type
            // Only ToJson writes them.
            ? Parsed.GetValue(record, each =>
                (RegistryEntry)JsonSerializer.Deserialize(each.Data, type, EntryJson.Default)!
            )
            : null;

    /// <summary>A space sorts before all characters of a name, so records are ordered by repository.</summary>
    public static ResourceKey KeyOf(string kind, string repository, object name) =>
        new(Record.KindName, "", $"{kind}{repository} {name}");

    static Type? TypeOf(string name) =>
        name.StartsWith(BlobEntry.Kind, StringComparison.Ordinal) ? typeof(BlobEntry)
        : name.StartsWith(ManifestEntry.Kind, StringComparison.Ordinal) ? typeof(ManifestEntry)
        : name.StartsWith(TagEntry.Kind, StringComparison.Ordinal) ? typeof(TagEntry)
        : name.StartsWith(OwnersEntry.Kind, StringComparison.Ordinal) ? typeof(OwnersEntry)
        : null;

    internal sealed class DigestConverter : JsonConverter<ContentDigest>
    {
        public override ContentDigest Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) =>
            ContentDigest.Parse(reader.GetString());

        public override void Write(Utf8JsonWriter writer, ContentDigest value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.ToString());
    }
}

/// <summary>An entry that has a file on the servers.</summary>
abstract record ContentEntry(string Repository, ContentDigest Digest, long Size) : RegistryEntry(Repository)
{
    /// <summary>When a push last counted on it. Cleared when a manifest, an index or a tag refers to it.</summary>
    public DateTimeOffset? Reserved { get; init; }
}

sealed record BlobEntry(string Repository, ContentDigest Digest, long Size) : ContentEntry(Repository, Digest, Size)
{
    public const string Kind = Prefix + "blob/";

    /// <summary>
    /// False until a majority has the file. Till then the entry only keeps the file and counts for the quota.
    /// </summary>
    public bool Replicated { get; init; }

    public override ResourceKey Key() => KeyOf(Kind, Repository, Digest);
}

sealed record ManifestEntry(string Repository, ContentDigest Digest, long Size, string MediaType, DateTimeOffset Pushed)
    : ContentEntry(Repository, Digest, Size)
{
    public const string Kind = ImagePlatforms.ManifestPrefix;

    public IReadOnlyList<ContentDigest> Blobs
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>The entries of an index.</summary>
    public IReadOnlyList<ContentDigest> Manifests
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>0 for a manifest; for an index, one more than its deepest entry.</summary>
    public int Depth { get; init; }

    /// <summary>When a tag was last removed from it, or moved on.</summary>
    public DateTimeOffset? Untagged { get; init; }

    public ContentDigest? Subject { get; init; }

    /// <summary>
    /// Of the nodes that can run it, for <see cref="ImagePlatforms"/>. Empty if it names none; null until it is read.
    /// </summary>
    public IReadOnlyList<string>? Architectures { get; init; }

    /// <summary>
    /// Below orch.internal, the uids of the namespaces that it was pushed for. Null if an earlier release wrote it.
    /// </summary>
    public IReadOnlyList<string>? Owners { get; init; }

    public override ResourceKey Key() => KeyOf(Kind, Repository, Digest);
}

/// <param name="Digest">Null for a removed tag that is only remembered for its <see cref="Revisions"/>.</param>
sealed record TagEntry(string Repository, string Tag, ContentDigest? Digest, DateTimeOffset Changed)
    : RegistryEntry(Repository)
{
    public const string Kind = ImagePlatforms.TagPrefix;

    /// <summary>
    /// The earlier manifests of this tag, by the <see cref="WorkloadRevision.Id"/> that was rolled out with each.
    /// </summary>
    public IReadOnlyDictionary<string, ContentDigest> Revisions
    {
        get;
        init => field = value ?? new Dictionary<string, ContentDigest>();
    } = new Dictionary<string, ContentDigest>();

    /// <summary>The store's revision at its last push. Null if an earlier release wrote it.</summary>
    public long? PushRevision { get; init; }

    /// <summary>Orders tags by their pushes, without a clock.</summary>
    public long OrderIn(RegistryIndex index) => PushRevision ?? index.State.Find(Key())?.Metadata.Revision() ?? 0;

    public override ResourceKey Key() => KeyOf(Kind, Repository, Tag);
}

/// <summary>
/// The first two namespaces of one name that had images. It outlives the images, because nodes keep their copies.
/// </summary>
/// <param name="Repository">The namespaces' name.</param>
sealed record OwnersEntry(string Repository, IReadOnlyList<string> Owners) : RegistryEntry(Repository)
{
    public const string Kind = Prefix + "owners/";

    public override ResourceKey Key() => KeyOf(Kind, Repository, "uids");
}

[JsonSourceGenerationOptions(
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    Converters = [typeof(RegistryEntry.DigestConverter)]
)]
[JsonSerializable(typeof(BlobEntry))]
[JsonSerializable(typeof(ManifestEntry))]
[JsonSerializable(typeof(TagEntry))]
[JsonSerializable(typeof(OwnersEntry))]
sealed partial class EntryJson : JsonSerializerContext;
