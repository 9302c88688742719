using System.Text.Json.Nodes;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Scheduling;

/// <summary>An image of the cluster's registry that some of the nodes can't run.</summary>
public sealed record LimitedImage(string Name, IReadOnlyList<string> Architectures)
{
    public bool RunsOn(Node node) => node.Architecture() is not { } its || Architectures.Contains(its);

    public override string ToString() => $"image {Name} is only for {Nodes.Architectures.ToPlatforms(Architectures)}";
}

/// <summary>
/// Which nodes can run which images, by the registry's records. Nothing is written into pods, so it follows a tag that
/// moves. It caches its lookups, and is for one thread.
/// </summary>
public sealed class ImagePlatforms
{
    public const string ManifestPrefix = "registry-manifest/";
    public const string TagPrefix = "registry-tag/";

    readonly ClusterState _state;
    readonly List<string> _present;
    readonly Dictionary<string, LimitedImage?> _images = [];

    ImagePlatforms(ClusterState state, List<string> present) => (_state, _present) = (state, present);

    /// <returns>Null if all nodes are alike: there is no choice then, and they may emulate other architectures.</returns>
    public static ImagePlatforms? Of(ClusterState state) =>
        state.Records(ManifestPrefix).Any() && Architectures.Of(state.All<Node>(Node.KindName)) is [_, _, ..] present
            ? new(state, present)
            : null;

    public static bool DependsOn(ResourceKey key) =>
        key.Kind == Record.KindName
        && (
            key.Name.StartsWith(TagPrefix, StringComparison.Ordinal)
            || key.Name.StartsWith(ManifestPrefix, StringComparison.Ordinal)
        );

    public LimitedImage[] LimitsOf(PodSpec spec)
    {
        LimitedImage[] found = [];
        foreach (var containers in (ReadOnlySpan<IReadOnlyList<Container>>)[spec.InitContainers, spec.Containers])
        {
            for (var i = 0; i < containers.Count; i++)
                if (containers[i].Image is { } name && Find(name) is { } image)
                    found = [.. found, image];
        }

        return found;
    }

    public bool Allows(PodSpec spec, Node node) => LimitsOf(spec).All(image => image.RunsOn(node));

    /// <returns>Null if every node can run it, or the registry does not know.</returns>
    public LimitedImage? Find(string image)
    {
        if (_images.TryGetValue(image, out var known))
            return known;
        var (repository, reference) = Split(image);
        repository = RepositoryFor(_state, repository);
        var digest = reference.Contains(':', StringComparison.Ordinal)
            ? reference
            : (string?)Read($"{TagPrefix}{repository} {reference}")?["Digest"];
        var listed = Read($"{ManifestPrefix}{repository} {digest}")
            ?["Architectures"]?.AsArray()
            .GetValues<string>()
            .ToList();
        return _images[image] = listed is [_, ..] && !_present.TrueForAll(listed.Contains) ? new(image, listed) : null;
    }

    /// <summary>
    /// The repository that an image's name means. A pod may name an image as it was pushed, with a server's address in
    /// front: <c>10.0.0.1:6440/web</c> is <c>web</c>, unless an image was stored under the longer name.
    /// </summary>
    public static string RepositoryFor(ClusterState state, string named) =>
        named.Split('/', 2) is [var host, var rest]
        && host.Contains("__", StringComparison.Ordinal)
        && state
            .Records(ClusterVersion.RecordPrefix)
            .Any(server => WithoutColon(new Uri($"{JsonNode.Parse(server.Data)?["Api"]}").Authority) == host)
        && !state.Records($"{ManifestPrefix}{named} ").Any()
            ? rest
            : named;

    /// <summary>Whether the cluster's registry has an image's tag, and the digest that it had for a revision if it has moved since.</summary>
    /// <param name="revision">A ReplicaSet's uid, a slash and its number.</param>
    public static (bool IsStored, string? RolledOut) FindTag(ClusterState state, string image, string revision)
    {
        var (repository, tag) = Split(image);
        return
            state.Find<Record>(Record.KindName, "", $"{TagPrefix}{RepositoryFor(state, repository)} {tag}")
                is { } record
            ? (true, (string?)JsonNode.Parse(record.Data)?["Revisions"]?[revision])
            : (false, null);
    }

    // As ImageName.ClusterRepository, which a pure project can't use. A malformed name just finds no record.
    static (string Repository, string Reference) Split(string image)
    {
        var (name, digest) = image.Split('@', 2) is [var before, var after] ? (before, after) : (image, null);
        var tag = "latest";
        if (name.LastIndexOf(':') is var colon && colon > name.LastIndexOf('/'))
            (name, tag) = (name[..colon], name[(colon + 1)..]);
        if (name.Split('/', 2) is ["docker.io" or "index.docker.io", var onHub])
            name = onHub;
        if (name.Split('/') is ["library", var official])
            name = official;
        return (WithoutColon(name.ToLowerInvariant()), digest ?? tag);
    }

    static string WithoutColon(string host) => host.Replace(":", "__", StringComparison.Ordinal);

    JsonNode? Read(string name) =>
        _state.Find<Record>(Record.KindName, "", name) is { } record ? JsonNode.Parse(record.Data) : null;
}
