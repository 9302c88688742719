using Orchestrator.Model.Meta;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.State;
using Orchestrator.Oci;

namespace Orchestrator.Registry;

/// <summary>The registry's entries in one state of the cluster. Pure.</summary>
sealed class RegistryIndex(ClusterState state)
{
    public ClusterState State => state;

    /// <inheritdoc cref="ImagePlatforms.RepositoryFor"/>
    public string RepositoryFor(string named) => ImagePlatforms.RepositoryFor(state, named);

    /// <summary>Null also while it is not replicated yet.</summary>
    public BlobEntry? Blob(string repository, ContentDigest digest) =>
        AnyBlob(repository, digest) is { Replicated: true } blob ? blob : null;

    public BlobEntry? AnyBlob(string repository, ContentDigest digest) =>
        Find<BlobEntry>(BlobEntry.Kind, repository, digest);

    public ManifestEntry? Manifest(string repository, ContentDigest digest) =>
        Find<ManifestEntry>(ManifestEntry.Kind, repository, digest);

    /// <summary>Also a removed one that is remembered.</summary>
    public TagEntry? Tag(string repository, string tag) => Find<TagEntry>(TagEntry.Kind, repository, tag);

    /// <param name="reference">A tag or a digest.</param>
    public ManifestEntry? Resolve(string repository, string reference) =>
        (ContentDigest.TryParse(reference, out var digest) ? digest : Tag(repository, reference)?.Digest) is { } found
            ? Manifest(repository, found)
            : null;

    /// <param name="repository">Null for all.</param>
    public IEnumerable<BlobEntry> Blobs(string? repository = null) => All<BlobEntry>(BlobEntry.Kind, repository);

    public IEnumerable<ManifestEntry> Manifests(string? repository = null) =>
        All<ManifestEntry>(ManifestEntry.Kind, repository);

    /// <summary>Without the removed ones.</summary>
    public IEnumerable<TagEntry> Tags(string? repository = null) =>
        All<TagEntry>(TagEntry.Kind, repository).Where(tag => tag.Digest is not null);

    public IEnumerable<TagEntry> RememberedTags() => All<TagEntry>(TagEntry.Kind, null);

    /// <inheritdoc cref="OwnersEntry"/>
    public IReadOnlyList<string> OwnersOfName(string @namespace) =>
        Find<OwnersEntry>(OwnersEntry.Kind, @namespace, "uids")?.Owners ?? [];

    /// <summary>One entry for each file that the servers must keep.</summary>
    public IEnumerable<ContentEntry> Files() =>
        Manifests().Concat<ContentEntry>(Blobs()).DistinctBy(entry => entry.Digest);

    /// <summary>One entry for each file that a majority has had.</summary>
    public IEnumerable<ContentEntry> ReplicatedFiles() =>
        Manifests().Concat<ContentEntry>(Blobs().Where(blob => blob.Replicated)).DistinctBy(entry => entry.Digest);

    public long UsedBytes() => Files().Sum(entry => entry.Size);

    /// <summary>These manifests and, through indexes, all that they list.</summary>
    public IEnumerable<ManifestEntry> WithEntries(IEnumerable<ManifestEntry> roots)
    {
        HashSet<ResourceKey> seen = [];
        Stack<ManifestEntry> open = new(roots);
        while (open.TryPop(out var manifest))
        {
            if (!seen.Add(manifest.Key()))
                continue;
            yield return manifest;
            foreach (var digest in manifest.Manifests)
                if (Manifest(manifest.Repository, digest) is { } entry)
                    open.Push(entry);
        }
    }

    /// <summary>Every file of an image, each once.</summary>
    public IEnumerable<ContentEntry> ContentOf(ManifestEntry image) =>
        WithEntries([image])
            .SelectMany(manifest =>
                manifest.Blobs.Select(digest => Blob(image.Repository, digest)).OfType<ContentEntry>().Append(manifest)
            )
            .DistinctBy(entry => entry.Digest);

    T? Find<T>(string kind, string repository, object name)
        where T : RegistryEntry => (T?)RegistryEntry.From(state.Find(RegistryEntry.KeyOf(kind, repository, name)));

    IEnumerable<T> All<T>(string kind, string? repository) =>
        state.Records(repository is null ? kind : $"{kind}{repository} ").Select(RegistryEntry.From).OfType<T>();
}
