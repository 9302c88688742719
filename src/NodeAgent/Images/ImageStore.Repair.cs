using Orchestrator.Contracts.Outcomes;
using Orchestrator.Model.Outcomes;
using Orchestrator.Oci;

namespace Orchestrator.NodeAgent.Images;

/// <summary>A node's copy of an image, with the pull secrets that can fetch it again.</summary>
sealed record ImageCopy(ImageName Name, Digest Manifest, IReadOnlyList<(string Secret, string DockerConfig)> Secrets);

// Verifies, repairs and drops images. A repair deletes nothing before it has a good copy.
public sealed partial class ImageStore
{
    readonly OutcomeLog? _outcomes;

    /// <summary>Is told what was found damaged.</summary>
    internal Action<string>? OnDamaged { get; set; }

    /// <summary>Whether overlays may have cached files that were replaced since.</summary>
    internal bool HasRepairedLayers { get; private set; }

    /// <summary>Reads all of an image, and fetches or unpacks again what is damaged.</summary>
    /// <returns>What was repaired; null if it was intact.</returns>
    /// <exception cref="ImageException">It can't be repaired.</exception>
    internal async Task<string?> RepairAsync(ImageCopy image, CancellationToken cancel)
    {
        using var work = await BeginAsync(cancel);
        try
        {
            var blobs = 0;
            if (!_blobs.Verify(image.Manifest) || TryReadContent(image.Manifest) is not { } content)
                (content, blobs) = (await RefetchAsync(image, cancel), 1);
            var layers = await LayerStore.OnOwnThread(
                () => content.Layers.Count(layer => !_blobs.Verify(layer.Blob)),
                cancel
            );
            if (layers > 0)
                await RefetchAsync(image, cancel);
            var files = await RepairLayersAsync(image.Name, content, cancel);
            return blobs + layers > 0 ? "fetched again"
                : files > 0 ? $"{Files(files)} unpacked again"
                : null;
        }
        catch (Exception failure) when (failure is ImageException or IOException or UnauthorizedAccessException)
        {
            var message = ErrorText.Redact(failure.Message);
            _outcomes?.For(DependencyChecks.ImageRepair, $"{image.Name}").Failed(message);
            throw new ImageException(ImageFault.Invalid, message, failure);
        }
    }

    internal int RemoveDamagedNames() => _names.RemoveDamaged();

    /// <summary>Whether it came from the cluster, whose registry does not confirm that it still has it.</summary>
    internal async Task<bool> MayBeOnlyCopyAsync(ImageCopy image, CancellationToken cancel) =>
        IsFromCluster(image.Name) && !await ClusterHasAsync(ByDigest(image), cancel);

    /// <summary>Removes those of the images that are not in use, and all content that nothing names.</summary>
    /// <returns>The removed ones.</returns>
    /// <exception cref="ImageException">A pull is under way, or the layers of a container are unknown.</exception>
    internal async Task<List<ImageCopy>> DropAsync(
        IEnumerable<ImageCopy> images,
        Func<ImagesInUse> inUse,
        CancellationToken cancel
    )
    {
        await _door.WaitAsync(cancel);
        try
        {
            if (Volatile.Read(ref _inWork) > 0)
                throw new ImageException(ImageFault.Unreachable, "an image is being pulled or verified; try again");
            var used = inUse();
            RequireReadable(used);
            var dropped = images.Where(image => !used.Contains(image.Name, image.Manifest)).ToList();
            foreach (var image in dropped)
            {
                _names.Remove(image.Name);
                ForgetFailure(image.Name);
            }

            KeepOnly([.. _names.All().Select(image => Digest.Parse(image.ManifestDigest)), .. used.Manifests]);
            return dropped;
        }
        finally
        {
            _door.Release();
        }
    }

    async Task<int> RepairLayersAsync(ImageName name, ImageContent content, CancellationToken cancel)
    {
        var files = await _layers.RepairAsync(content, cancel);
        ForgetFailure(name);
        if (files > 0)
        {
            HasRepairedLayers = true;
            OnDamaged?.Invoke($"{Files(files)} of {name}");
        }

        return files;
    }

    async Task<ImageContent> RefetchAsync(ImageCopy image, CancellationToken cancel)
    {
        var name = ByDigest(image); // the tag may have moved
        if (_cluster is not null && await ClusterHasAsync(name, cancel))
            return await _puller.FromClusterAsync(_cluster.Open(name), name, image.Manifest, new(), cancel);
        return IsFromCluster(image.Name)
            ? throw new ImageException(ImageFault.NotFound, "a blob is damaged, and no reachable server has the image")
            : (await _puller.FromOutsideAsync(name, image.Secrets, new(), cancel)).Image;
    }

    /// <summary>False also if no server can tell.</summary>
    async Task<bool> ClusterHasAsync(ImageName name, CancellationToken cancel)
    {
        try
        {
            return _cluster is not null && await _cluster.ResolveAsync(name, ClusterPatience, cancel) is not null;
        }
        catch (ImageException)
        {
            return false;
        }
    }

    ImageContent? TryReadContent(Digest manifest)
    {
        try
        {
            return ImageContent.Read(_blobs, manifest, _limits);
        }
        catch (Exception lost) when (IsLost(lost))
        {
            return null;
        }
    }

    bool IsFromCluster(ImageName name) => _names.Find(name) is { Imported: true } or { FromCluster: true };

    void ForgetFailure(ImageName name) =>
        _outcomes?.Forget(DependencyChecks.ImageRepair, (_, target) => target == $"{name}");

    static bool IsLost(Exception failure) => failure is FileNotFoundException or ImageException { IsDamagedCopy: true };

    static ImageName ByDigest(ImageCopy image) =>
        ImageName.Parse($"{image.Name.Registry}/{image.Name.Repository}@{image.Manifest}");

    static string Files(int count) => count == 1 ? "1 file" : $"{count} files";
}
