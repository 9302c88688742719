using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;
using Orchestrator.Oci;

namespace Orchestrator.Registry;

/// <summary>An image as a node asks the cluster's registry for it.</summary>
/// <param name="Reference">A tag or a digest.</param>
sealed record ImageReference(string Repository, string Reference)
{
    /// <summary>Null for a name that the registry can't have.</summary>
    public static ImageReference? Parse(string? image, RegistryIndex index)
    {
        try
        {
            return ImageName.Parse(image ?? "") is { ClusterRepository: { } repository } name
                ? new(index.RepositoryFor(repository), name.Reference)
                : null;
        }
        catch (ImageException)
        {
            return null; // the pod's status says so
        }
    }
}

/// <summary>Which images pods, workloads, their revisions and the kept releases of applications need. Pure.</summary>
sealed class ImageUsage
{
    // Workloads come first, so that a message names the Deployment and not one of its pods.
    static readonly string[] Kinds =
    [
        Deployment.KindName,
        StatefulSet.KindName,
        DaemonSet.KindName,
        CronJob.KindName,
        Job.KindName,
        ReplicationController.KindName,
        Pod.KindName,
        ReplicaSet.KindName,
        ControllerRevision.KindName,
    ];

    readonly Dictionary<string, ImageReference?> _parsed = [];
    readonly Dictionary<ImageReference, Resource> _users = [];

    public IEnumerable<ImageReference> References => _users.Keys;

    /// <summary>The first object that needs it; null if none does.</summary>
    public Resource? UserOf(string repository, object reference) =>
        _users.GetValueOrDefault(new(repository, $"{reference}"));

    /// <summary>The same for a manifest, by its digest or any of its tags.</summary>
    public Resource? UserOf(RegistryIndex index, ManifestEntry manifest) =>
        index
            .Tags(manifest.Repository)
            .Where(tag => tag.Digest == manifest.Digest)
            .Select(tag => UserOf(tag.Repository, tag.Tag))
            .Append(UserOf(manifest.Repository, manifest.Digest))
            .FirstOrDefault(user => user is not null);

    public static IEnumerable<Resource> WorkloadsIn(ClusterState state, string @namespace) =>
        Kinds.SelectMany(kind => state.In<Resource>(kind, @namespace));

    /// <param name="namespace">Null for all.</param>
    public static ImageUsage Of(ClusterState state, string? @namespace = null)
    {
        ImageUsage usage = new();
        var index = new RegistryIndex(state);
        foreach (
            var resource in @namespace is null ? Kinds.SelectMany(state.All<Resource>) : WorkloadsIn(state, @namespace)
        )
            usage.Add(resource, index);
        foreach (
            var map in @namespace is null
                ? state.All<ConfigMap>(ConfigMap.KindName)
                : state.In<ConfigMap>(ConfigMap.KindName, @namespace)
        )
            usage.AddReleases(map, index);
        return usage;
    }

    /// <summary>Also what `orch rollback` can bring back.</summary>
    /// <param name="replaced">Each object that a kept revision changed or removed, as it was before.</param>
    public static ImageUsage WithHistory(ClusterState state, IEnumerable<Resource> replaced)
    {
        var usage = Of(state);
        var index = new RegistryIndex(state);
        List<TagEntry> tags = [];
        foreach (var resource in replaced)
        {
            usage.Add(resource, index);
            if (RegistryEntry.From(resource) is TagEntry tag)
                tags.Add(tag);
        }

        foreach (var tag in tags)
        {
            if (usage.UserOf(tag.Repository, tag.Tag) is not { } user)
                continue;
            foreach (var digest in tag.Revisions.Values.Append(tag.Digest).OfType<ContentDigest>())
                usage._users.TryAdd(new(tag.Repository, $"{digest}"), user);
        }

        return usage;
    }

    /// <summary>The manifest that a container was started from; null before that, and for a volume.</summary>
    public static string? RunningDigest(Pod pod, Container? container) =>
        pod.Status.AllContainers().FirstOrDefault(each => each.Name == container?.Name)?.ImageId?.Split('@')[^1];

    void Add(Resource resource, RegistryIndex index)
    {
        foreach (var (name, container) in WorkloadTraits.PodSpecOf(resource)?.Images() ?? [])
        {
            if (!_parsed.TryGetValue(name, out var image))
                _parsed[name] = image = ImageReference.Parse(name, index);
            if (image is null)
                continue;
            _users.TryAdd(image, resource);
            if (DigestInUse(resource, container, image, index) is { } digest)
                _users.TryAdd(image with { Reference = digest }, resource);
        }
    }

    // Admission does not check this list, so a namespace could otherwise keep another's images from being removed.
    void AddReleases(ConfigMap map, RegistryIndex index)
    {
        foreach (var name in ReleaseImages.Of(map))
        {
            if (
                ImageReference.Parse(name, index) is { } image
                && ImageOwnership.NamespaceNamed(index.State, map.Namespace) is { } home
                && (
                    ImageOwnership.Parse(name, index) is not { } owned
                    || !ImageOwnership.Missing(index, home, [owned]).Any()
                )
            )
                _users.TryAdd(image, map);
        }
    }

    // The tag may have moved since a container started or a revision was rolled out.
    static string? DigestInUse(Resource resource, Container? container, ImageReference image, RegistryIndex index) =>
        resource is Pod pod ? RunningDigest(pod, container)
        : WorkloadRevision.Of(resource) is { } revision
            ? index.Tag(image.Repository, image.Reference)?.Revisions.GetValueOrDefault(revision.Id)?.ToString()
        : null;
}
