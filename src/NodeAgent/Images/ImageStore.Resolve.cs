using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Oci;

namespace Orchestrator.NodeAgent.Images;

/// <summary>What a pod brings to a pull.</summary>
sealed record PullRequest(IReadOnlyList<(string Secret, string DockerConfig)> Secrets, PullProgress Progress)
{
    /// <summary>For a container that has run before, and so should not wait for servers.</summary>
    public bool IsRestart { get; init; }

    /// <summary>The id of the image that such a container ran.</summary>
    public string? Running { get; init; }
}

// Which manifest a name stands for: the cluster's registry decides, then the node's copy, then outside registries.
public sealed partial class ImageStore
{
    /// <summary>Longer than an election. Giving up sooner would start a pod on an outdated copy.</summary>
    static readonly TimeSpan ClusterPatience = TimeSpan.FromSeconds(5);
    static readonly TimeSpan RestartPatience = TimeSpan.FromSeconds(1);
    static readonly TimeSpan ClusterRetryPause = TimeSpan.FromMilliseconds(250);

    readonly KeyedLock<ImageName> _pulling = new();

    internal static ImagePullPolicy DefaultPolicy(ImageName name) =>
        name is { Digest: null, Tag: "latest" } ? ImagePullPolicy.Always : ImagePullPolicy.IfNotPresent;

    /// <param name="known">The node's copy; null if there is none or it is incomplete.</param>
    async Task<Digest> ResolveAsync(
        ImageName name,
        NamedImage? known,
        ImagePullPolicy policy,
        PullRequest request,
        CancellationToken cancel
    )
    {
        if (known?.IsOpenTo(request) == false)
            known = null;
        if (known is not null && name.Digest is not null && (policy != ImagePullPolicy.Always || known.FromCluster))
            return Digest.Parse(known.ManifestDigest);
        // A rollback names the digest that the tag had, and the copy under the tag may be the only one.
        if (
            name is { Tag: not null, Digest: { } pinned }
            && policy != ImagePullPolicy.Always
            && known is null
            && _names.Find(name with { Digest = null }) is { FromCluster: false } tagged
            && tagged.IsOpenTo(request)
            && tagged.ManifestDigest == $"{pinned}"
            && TryReadContent(pinned) is { } content
            && content.Layers.All(layer => _blobs.Contains(layer.Blob))
        )
            return pinned;
        Digest? inCluster = null;
        try
        {
            inCluster = await ResolveInClusterAsync(name, request.IsRestart, cancel);
        }
        // Otherwise the pull fails: an outside registry may have a stranger's image under the name of one of ours.
        catch (ImageException) when (known is not null || name.Digest is not null)
        {
            if (known is { FromCluster: true } or { Imported: true })
                return Digest.Parse(known.ManifestDigest);
        }

        if (inCluster is { } digest && _cluster is not null)
        {
            var image = await _puller.FromClusterAsync(_cluster.Open(name), name, digest, request.Progress, cancel);
            _names.Set(name, image.Manifest, fromCluster: true);
            return image.Manifest;
        }

        if (known is not null && policy != ImagePullPolicy.Always)
            return Digest.Parse(known.ManifestDigest);
        return policy == ImagePullPolicy.Never
            ? throw new ImageException(
                ImageFault.NeverPulled,
                "neither this node nor the cluster has it, and its pull policy is Never"
            )
            : await PullOutsideAsync(name, known, policy, request, cancel);
    }

    async Task<Digest> PullOutsideAsync(
        ImageName name,
        NamedImage? known,
        ImagePullPolicy policy,
        PullRequest request,
        CancellationToken cancel
    )
    {
        var before = _names.Find(name);
        using var turn = await _pulling.AcquireAsync(name, cancel);
        if (
            policy != ImagePullPolicy.Always
            && _names.Find(name) is { } meanwhile
            && meanwhile != before
            && meanwhile.IsOpenTo(request)
        )
            return Digest.Parse(meanwhile.ManifestDigest);
        try
        {
            // A mirror or a host of that name would learn it, and could decide what the namespace runs.
            if (name.Registry.Equals(NamespaceImages.Host, StringComparison.OrdinalIgnoreCase))
                throw new ImageException(
                    ImageFault.NotFound,
                    "the cluster's registry does not have it; build or push it"
                );
            var (image, login) = await _puller.FromOutsideAsync(name, request.Secrets, request.Progress, cancel);
            _names.Set(name, image.Manifest, logins: CopyAccess.After(_names.Find(name), image.Manifest, login));
            return image.Manifest;
        }
        catch (ImageException) when (known is { Imported: true })
        {
            return Digest.Parse(known.ManifestDigest); // no registry is known to have it
        }
    }

    async Task<Digest?> ResolveInClusterAsync(ImageName name, bool isRestart, CancellationToken cancel)
    {
        for (var start = TimeProvider.System.GetTimestamp(); _cluster is not null; )
        {
            try
            {
                return await _cluster.ResolveAsync(name, isRestart ? RestartPatience : ClusterPatience, cancel);
            }
            catch (ImageException) when (!isRestart && TimeProvider.System.GetElapsedTime(start) < ClusterPatience)
            {
                await Task.Delay(ClusterRetryPause, cancel);
            }
        }

        return null;
    }
}
