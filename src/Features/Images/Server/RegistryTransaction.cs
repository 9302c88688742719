using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Oci;

namespace Orchestrator.Registry;

/// <summary>
/// Changes of the registry's entries that are applied together, and only if no other change came after the state that
/// they were decided on. Pure.
/// </summary>
/// <param name="id">Unique. It is the uid of the records that this creates.</param>
sealed class RegistryTransaction(ClusterState state, DateTimeOffset now, string id)
{
    /// <summary>Indexes within indexes.</summary>
    const int MaxDepth = 8;

    /// <summary>Every transaction rewrites it, so that any two of them conflict.</summary>
    public static ResourceKey Head { get; } = new(Record.KindName, "", RegistryEntry.Prefix + "head");

    readonly List<Operation> _operations = [];

    /// <summary>With the changes so far.</summary>
    public RegistryIndex Index { get; private set; } = new(state);

    public DateTimeOffset Now => now;

    public int Count => _operations.Count;

    /// <summary>Empty if nothing changes.</summary>
    public IReadOnlyList<Operation> Operations() =>
        Count == 0
            ? []
            :
            [
                new Expect(Head, state.Find(Head)?.Metadata.Revision() ?? 0),
                Write(state, RecordOf(state, Head, id)),
                .. _operations,
            ];

    public void Put(RegistryEntry entry)
    {
        var record = RecordOf(Index.State, entry.Key(), entry.ToJson());
        if ((Index.State.Find(record.Key) as Record)?.Data == record.Data)
            return;
        _operations.Add(Write(Index.State, record));
        Index = new(Index.State.With(record));
    }

    public void Remove(RegistryEntry entry)
    {
        _operations.Add(new Delete(entry.Key()));
        Index = new(Index.State.Without(entry.Key()));
    }

    /// <summary>Checks that a repository has all that a manifest refers to.</summary>
    /// <exception cref="RegistryException">It has not.</exception>
    public static List<ContentEntry> ReferencedBy(RegistryIndex index, string repository, ManifestOutline outline)
    {
        List<ContentEntry> found = [];
        foreach (var blob in outline.Blobs)
            Add(blob, index.Blob(repository, blob.Digest));
        foreach (var manifest in outline.Manifests)
            Add(manifest, index.Manifest(repository, manifest.Digest));
        return found.Exists(entry => entry is ManifestEntry { Depth: >= MaxDepth })
            ? throw new RegistryException(400, "MANIFEST_INVALID", $"indexes are nested more than {MaxDepth} deep")
            : found;

        void Add(ContentReference reference, ContentEntry? entry)
        {
            if (entry is null && reference.IsForeign)
                return;
            if (entry is null)
                throw Lacks(repository, reference.Digest);
            if (entry.Size != reference.Size)
                throw new RegistryException(
                    400,
                    "MANIFEST_INVALID",
                    $"the manifest gives {reference.Digest} a size of {reference.Size} bytes, but it has {entry.Size}"
                );
            found.Add(entry);
        }
    }

    /// <param name="owners">Of a restored image. Null gives it to the namespace that its name has.</param>
    /// <exception cref="RegistryException">The repository lacks something that the manifest refers to.</exception>
    public void PutManifest(
        ContentEntry content,
        ManifestOutline outline,
        IReadOnlyList<string> tags,
        IReadOnlyList<string>? architectures,
        IReadOnlyList<string>? owners = null
    )
    {
        var (repository, digest, size) = content;
        var referenced = ReferencedBy(Index, repository, outline);
        var entries = referenced.OfType<ManifestEntry>().ToList();
        var name = NamespaceImages.NamespaceOf(repository);
        var isOwned = name.Length > 0 && ClusterVersion.IsCurrent(state);
        if (
            isOwned
            && owners is null
            && ImageOwnership.NamespaceNamed(state, name)
                is { Metadata: { Uid: { } uid, DeletionTimestamp: null } } home
        )
        {
            if (ImageOwnership.ForeignPart(Index, home, repository, referenced) is { } part)
                throw Lacks(repository, part.Digest);
            owners = [uid];
        }

        foreach (var entry in referenced)
            Put(entry with { Reserved = null });
        var manifest = new ManifestEntry(repository, digest, size, outline.MediaType, now)
        {
            Blobs = [.. referenced.OfType<BlobEntry>().Select(blob => blob.Digest).Distinct()],
            Manifests = [.. entries.Select(entry => entry.Digest).Distinct()],
            Depth = entries.Select(entry => entry.Depth + 1).DefaultIfEmpty().Max(),
            Subject = outline.Subject,
            Architectures = architectures,
            Reserved =
                tags.Count > 0 || (outline.Subject is { } subject && Index.Manifest(repository, subject) is not null)
                    ? null
                    : now,
        };
        if (isOwned)
            ImageOwnership.Put(this, manifest, owners ?? [ImageOwnership.Next]);
        else
            Put(manifest);
        foreach (var tag in tags)
            MoveTag(repository, tag, digest);
    }

    /// <param name="digest">Null removes the tag.</param>
    public void MoveTag(string repository, string tag, ContentDigest? digest)
    {
        var old = Index.Tag(repository, tag);
        if (old?.Digest == digest)
        {
            if (old?.Digest is not null)
                Put(old with { PushRevision = state.Revision });
            return;
        }

        Dictionary<string, ContentDigest> revisions = [];
        if (old is not null)
        {
            // A revision without an entry was rolled out since the tag last moved.
            foreach (var revision in WorkloadRevision.All(state).Where(each => each.Names(new(repository, tag), Index)))
                if ((old.Revisions.GetValueOrDefault(revision.Id) ?? old.Digest) is { } rolledOut)
                    revisions[revision.Id] = rolledOut;
            if (old.Digest is not null && Index.Manifest(repository, old.Digest) is { } previous)
                Put(previous with { Untagged = now });
        }

        PutTag(new TagEntry(repository, tag, digest, now) { Revisions = revisions, PushRevision = state.Revision });
    }

    /// <summary>A removed tag is forgotten with its last revision.</summary>
    public void PutTag(TagEntry tag)
    {
        if (tag is { Digest: null, Revisions.Count: 0 })
            Remove(tag);
        else
            Put(tag);
    }

    /// <summary>With its tags. Its blobs are left to the garbage collection.</summary>
    /// <exception cref="RegistryException">An index lists it.</exception>
    public void RemoveManifest(ManifestEntry manifest)
    {
        var (repository, digest, _) = (ContentEntry)manifest;
        RejectIfReferenced(digest, Index.Manifests(repository).Where(each => each.Manifests.Contains(digest)));
        foreach (var tag in Index.Tags(repository).Where(tag => tag.Digest == digest).ToList())
            MoveTag(repository, tag.Tag, null);
        Remove(manifest);
    }

    /// <exception cref="RegistryException">A manifest refers to it.</exception>
    public void RemoveBlob(BlobEntry blob)
    {
        RejectIfReferenced(
            blob.Digest,
            Index.Manifests(blob.Repository).Where(each => each.Blobs.Contains(blob.Digest))
        );
        Remove(blob);
    }

    static RegistryException Lacks(string repository, ContentDigest digest) =>
        new(
            400,
            "MANIFEST_BLOB_UNKNOWN",
            $"the manifest refers to {digest}, which repository {repository} lacks; push it first"
        );

    // An image is whole or absent.
    static void RejectIfReferenced(ContentDigest digest, IEnumerable<ManifestEntry> parents)
    {
        if (parents.FirstOrDefault() is { } parent)
            throw new RegistryException(
                405,
                "UNSUPPORTED",
                $"{digest} is a part of {RepositoryNames.Display(parent.Repository, $"{parent.Digest}")}; "
                    + "delete that first"
            );
    }

    Record RecordOf(ClusterState within, ResourceKey key, string data) =>
        new()
        {
            Metadata = new() { Name = key.Name, Uid = within.Find(key)?.Metadata.Uid ?? id },
            Data = data,
        };

    static Operation Write(ClusterState within, Record record) =>
        within.Find(record.Key) is null ? new Create(record) : new Update(record);
}
