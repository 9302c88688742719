using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Registry;

/// <summary>Which namespaces may use an image below <c>orch.internal/NAMESPACE</c>, by their uids. Pure.</summary>
static class ImageOwnership
{
    /// <summary>Stands for the uid of a namespace that is gone and was not recorded.</summary>
    public const string Unknown = "unknown";

    /// <summary>Stands for the next namespace of the name, after a push while there was none. Commands build first.</summary>
    public const string Next = "next";

    /// <summary>Each further one is a namespace of the same name that pushed the same manifest.</summary>
    const int MaxOwners = 8;

    public static bool IsEnforced(ClusterState state) => state.Find(OwnershipStart.Key) is not null;

    public static Namespace? NamespaceNamed(ClusterState state, string name) =>
        state.Find<Namespace>(Namespace.KindName, "", name);

    /// <summary>The repository and reference of an image that belongs to a namespace; null for any other.</summary>
    public static ImageReference? Parse(string name, RegistryIndex index)
    {
        if (ImageReference.Parse(name, index) is not { } image)
            return null;
        // A node keeps its copy under the address of a server that may have left since.
        if (
            image.Repository.Split('/', 2) is [var host, var rest]
            && host.Contains("__", StringComparison.Ordinal)
            && !index.Manifests(image.Repository).Any()
        )
            image = image with { Repository = rest };
        return NamespaceImages.NamespaceOf(image.Repository).Length > 0 ? image : null;
    }

    /// <summary>The images of namespaces that an object's pods would run or mount.</summary>
    public static IEnumerable<ImageReference> UsedBy(Resource? resource, RegistryIndex index) =>
        (resource is null ? [] : WorkloadTraits.PodSpecOf(resource)?.Images() ?? [])
            .Where(each => each.Name.Contains(NamespaceImages.Host, StringComparison.OrdinalIgnoreCase))
            .Select(each => Parse(each.Name, index))
            .OfType<ImageReference>()
            .Distinct();

    /// <param name="manifest">Null if the registry lacks the image. A node may still have a copy.</param>
    /// <returns>None if nothing is known; it then goes by its name.</returns>
    public static IReadOnlyList<string> OwnersOf(RegistryIndex index, string repository, ManifestEntry? manifest) =>
        manifest is not null ? manifest.Owners ?? []
        : index.OwnersOfName(NamespaceImages.NamespaceOf(repository)) is { Count: < 2 } only ? only
        : [Unknown];

    public static IReadOnlyList<string> OwnersOf(RegistryIndex index, ImageReference image) =>
        OwnersOf(index, image.Repository, index.Resolve(image.Repository, image.Reference));

    public static bool MayUse(ClusterState state, Namespace home, string repository, IReadOnlyList<string> owners) =>
        (
            home.Name == NamespaceImages.NamespaceOf(repository)
            && (
                owners.Count == 0
                || owners.Contains(home.Metadata.Uid)
                || (owners.Contains(Next) && !home.IsBeingDeleted())
            )
        )
        || ImageGrant
            .Of(home)
            .Exists(grant =>
                grant.Covers(repository) && grant.Owner is { } uid && (owners is [] or [Next] || owners.Contains(uid))
            )
        || (ApplicationOf(state, home) is { } parent && MayUse(state, parent, repository, owners));

    /// <summary>Whether the namespace that has its name now, or else the next one, would have to push it again.</summary>
    public static bool IsOfEarlierNamespace(ClusterState state, ManifestEntry manifest) =>
        manifest.Owners is { } owners
        && (
            NamespaceNamed(state, NamespaceImages.NamespaceOf(manifest.Repository)) is { } home
                ? !MayUse(state, home, manifest.Repository, owners)
                : !owners.Contains(Next)
        );

    /// <summary>Null unless it is a preview. One that is older than the application belonged to an earlier one.</summary>
    public static Namespace? ApplicationOf(ClusterState state, Namespace home) =>
        PreviewNames.ParentOf(home) is { } name
        && NamespaceNamed(state, name) is { } parent
        && !(home.Metadata.CreationTimestamp < parent.Metadata.CreationTimestamp)
            ? parent
            : null;

    /// <summary>The grants that a namespace lacks for these images.</summary>
    public static IEnumerable<ImageGrant> Missing(
        RegistryIndex index,
        Namespace home,
        IEnumerable<ImageReference> images
    ) =>
        from image in images
        let owners = OwnersOf(index, image)
        where !MayUse(index.State, home, image.Repository, owners)
        let present = NamespaceNamed(index.State, NamespaceImages.NamespaceOf(image.Repository))
        select ImageGrant.For(
            image.Repository,
            owners.LastOrDefault(uid => uid != Next) ?? present?.Metadata.Uid ?? Unknown
        );

    /// <summary>
    /// A namespace as a rollback or restore writes it. It keeps the grants that it has now, and if it has a new uid or
    /// name, it gets the images that it had.
    /// </summary>
    public static Namespace Restored(Namespace past, Namespace? live, ClusterState then, ClusterState now)
    {
        var grants = ImageGrant.Of(live ?? past);
        RegistryIndex saved = new(then);
        if (
            past.Metadata.Uid is { } uid
            && uid != live?.Metadata.Uid
            && ClusterVersion.IsCurrent(now)
            && then.All<Namespace>(Namespace.KindName).FirstOrDefault(each => each.Metadata.Uid == uid) is { } original
        )
        {
            if (saved.Manifests().Any(each => NamespaceImages.NamespaceOf(each.Repository) == original.Name))
                grants.Add(new(original.Name, uid));
            // What was pushed before owners were recorded.
            RegistryIndex index = new(now);
            grants.AddRange(
                from image in ImageUsage.WorkloadsIn(then, original.Name).SelectMany(each => UsedBy(each, index))
                where
                    NamespaceImages.NamespaceOf(image.Repository) == original.Name
                    && index.Resolve(image.Repository, image.Reference)?.Owners is [Unknown]
                select ImageGrant.For(image.Repository, Unknown)
            );
        }

        return ImageGrant.Write(past, grants);
    }

    /// <summary>Writes a manifest's entry with these owners added, and notes them for the namespace's name.</summary>
    public static void Put(RegistryTransaction transaction, ManifestEntry manifest, IReadOnlyList<string> added)
    {
        var known = transaction.Index.Manifest(manifest.Repository, manifest.Digest)?.Owners ?? [];
        transaction.Put(
            manifest with
            {
                Owners = [.. known.Where(uid => uid != Next).Union(added).TakeLast(MaxOwners)],
            }
        );
        var name = NamespaceImages.NamespaceOf(manifest.Repository);
        if (added.Where(uid => uid != Next).ToList() is [_, ..] uids)
            transaction.Put(new OwnersEntry(name, [.. transaction.Index.OwnersOfName(name).Union(uids).Take(2)]));
    }

    /// <summary>A namespace must upload what only an earlier one of its name has, so that naming a digest reveals nothing.</summary>
    /// <returns>The first such part of a new manifest; null if there is none.</returns>
    public static ContentEntry? ForeignPart(
        RegistryIndex index,
        Namespace home,
        string repository,
        List<ContentEntry> parts
    )
    {
        var usable = index
            .Manifests(repository)
            .ToLookup(each => MayUse(index.State, home, repository, each.Owners ?? []));
        if (!usable[false].Any())
            return null;
        var own = usable[true].SelectMany(each => each.Blobs.Append(each.Digest)).ToHashSet();
        return parts.Find(part => !own.Contains(part.Digest) && part is not BlobEntry { Reserved: not null });
    }
}
