using System.Security.Cryptography;

namespace Orchestrator.Oci.Archives;

/// <summary>
/// Brings the images of an archive into the blob store: an OCI layout (image-layout.md) or what "docker save" writes.
/// A docker archive has no manifest of its own, so one is made for it.
/// </summary>
public sealed class ImageImport(ImportSource source, BlobStore blobs, ImageLimits limits)
{
    const string RefName = "org.opencontainers.image.ref.name";
    const string ContainerdName = "io.containerd.image.name";

    /// <summary>Of the machines that will run the images.</summary>
    public string Architecture { get; init; } = HostPlatform.Architecture;

    public async Task<IReadOnlyList<(ImageName, Digest)>> RunAsync(ImageName? name, CancellationToken cancel)
    {
        var found = source.Has("index.json") ? await LayoutAsync(cancel)
            : source.Has("manifest.json") ? await DockerAsync(cancel)
            : throw new ImageException(ImageFault.Invalid, "neither an OCI layout (index.json) nor a docker archive (manifest.json)");
        foreach (var (named, manifest) in found)
            RequirePlatform(name ?? named, manifest);
        if (name is null)
            return [.. found.Select(image => (image.Item1 ?? throw new ImageException(ImageFault.BadName, $"image {image.Item2} has no name in the archive: specify one"), image.Item2))];
        return found.Select(image => image.Item2).Distinct().ToList() switch
        {
            [var only] => [(name, only)],
            var many => throw new ImageException(ImageFault.BadName, $"the archive holds {many.Count} images, which can't all be named {name}"),
        };
    }

    void RequirePlatform(ImageName? name, Digest manifest)
    {
        var digest = ImageContent.Read(blobs, manifest, limits).Config;
        var config = ImageJson.Read(
            blobs.Read(digest, limits.ConfigBytes), ImageJson.Default.ConfigDocument, $"configuration {digest}");
        var platform = new Platform(config.Architecture, config.Os, config.Variant);
        const string Here = HostPlatform.Os;
        if (!HostPlatform.Runs(platform, Architecture))
            throw new ImageException(ImageFault.Invalid,
                $"image {(object?)name ?? manifest} is for {platform}, which this {Here}/{Architecture} "
                + $"machine can't run; build or save it with --platform {Here}/{Architecture}") { IsForOtherPlatform = true };
    }

    async Task<IReadOnlyList<(ImageName?, Digest)>> LayoutAsync(CancellationToken cancel)
    {
        var index = ImageJson.Read(source.Read("index.json", limits.ManifestBytes), ImageJson.Default.ManifestDocument, "index.json");
        List<(ImageName?, Digest)> found = [];
        foreach (var entry in index.Manifests ?? [])
            found.Add((NameOf(entry ?? throw NullIn("index.json")), await ManifestAsync(Digest.Parse(entry.Digest), depth: 0, cancel)));
        return found;
    }

    async Task<Digest> ManifestAsync(Digest digest, int depth, CancellationToken cancel)
    {
        if (depth > limits.IndexDepth)
            throw new ImageException(ImageFault.Invalid, $"indexes are nested more than {limits.IndexDepth} deep");
        await CopyAsync(digest, null, limits.ManifestBytes, cancel);
        var content = blobs.Read(digest, limits.ManifestBytes);
        ManifestOutline.Parse(content); // what a registry would reject
        var document = ImageContent.ReadManifest(content, null, digest);
        if (document.Manifests is not null)
            return await ManifestAsync(Digest.Parse(HostPlatform.Choose(document, digest.ToString(), Architecture).Digest), depth + 1, cancel);
        await CopyAsync(Digest.Parse(document.Config?.Digest), document.Config!.Size, limits.ConfigBytes, cancel);
        foreach (var layer in document.Layers ?? [])
            await CopyAsync(Digest.Parse(layer.Digest), layer.Size, limits.LayerBytes, cancel);
        return digest;
    }

    async Task CopyAsync(Digest digest, long? size, long limit, CancellationToken cancel)
    {
        if (blobs.Verify(digest))
            return;
        await using var content = source.OpenRead($"blobs/sha256/{digest.Hex}");
        await blobs.AddAsync(digest, size, limit, content, cancel);
    }

    async Task<IReadOnlyList<(ImageName?, Digest)>> DockerAsync(CancellationToken cancel)
    {
        var entries = ImageJson.Read(source.Read("manifest.json", limits.ManifestBytes), ImageJson.Default.ListDockerArchiveEntry, "manifest.json");
        List<(ImageName?, Digest)> found = [];
        foreach (var entry in entries)
        {
            var config = await AddFileAsync((entry ?? throw NullIn("manifest.json")).Config, "application/vnd.oci.image.config.v1+json", limits.ConfigBytes, cancel);
            List<Descriptor> layers = [];
            foreach (var layer in entry.Layers ?? [])
                layers.Add(await AddFileAsync(layer, "application/vnd.oci.image.layer.v1.tar", limits.LayerBytes, cancel));
            var manifest = new ManifestDocument { SchemaVersion = 2, MediaType = MediaTypes.OciManifest, Config = config, Layers = layers }.ToBytes();
            var digest = Digest.Of(manifest);
            using MemoryStream content = new(manifest);
            await blobs.AddAsync(digest, manifest.Length, limits.ManifestBytes, content, cancel);
            if (entry.RepoTags is { Count: > 0 } tags)
                found.AddRange(tags.Select(tag => ((ImageName?)ImageName.Parse(tag ?? ""), digest)));
            else
                found.Add((null, digest));
        }

        return found;
    }

    static ImageException NullIn(string file) => new(ImageFault.Invalid, $"{file} has an entry that is null");

    async Task<Descriptor> AddFileAsync(string? file, string mediaType, long limit, CancellationToken cancel)
    {
        if (file is null)
            throw new ImageException(ImageFault.Invalid, "manifest.json names no configuration");
        await using var content = source.OpenRead(file);
        var digest = Digest.FromHash(await SHA256.HashDataAsync(content, cancel));
        content.Position = 0;
        await blobs.AddAsync(digest, content.Length, limit, content, cancel);
        return new Descriptor(mediaType, digest.ToString(), content.Length);
    }

    static ImageName? NameOf(Descriptor entry)
    {
        if (entry.Annotations is null)
            return null;
        if (entry.Annotations.TryGetValue(ContainerdName, out var full))
            return ImageName.Parse(full ?? "");
        // The layout's own annotation may be a bare tag, which names nothing by itself.
        return entry.Annotations.TryGetValue(RefName, out var name) && name.AsSpan().ContainsAny('/', ':') ? ImageName.Parse(name) : null;
    }
}
