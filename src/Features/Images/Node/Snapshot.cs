using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.NodeAgent.Images;
using Orchestrator.Oci;

namespace Orchestrator.NodeAgent.Builds;

/// <summary>An image that a build starts from or copies from.</summary>
sealed record BaseImage(LocalImage Local, JsonObject Config, IReadOnlyList<Descriptor> Layers)
{
    public static BaseImage Read(LocalImage image, BlobStore blobs, ImageLimits limits)
    {
        var content = image.Content;
        var manifest = ImageContent.ReadManifest(
            blobs.Read(content.Manifest, limits.ManifestBytes),
            null,
            content.Manifest
        );
        try
        {
            var config = JsonNode.Parse(
                blobs.Read(content.Config, limits.ConfigBytes),
                null,
                new() { AllowDuplicateProperties = false }
            );
            return new BaseImage(image, config as JsonObject ?? [], manifest.Layers ?? []);
        }
        catch (JsonException invalid)
        {
            throw new BuildException($"the configuration of {image.Name} is invalid: {invalid.Message}");
        }
    }
}

/// <summary>One step in an image's history.</summary>
/// <param name="Layer">Null if the step changed only the configuration.</param>
sealed record HistoryEntry(string Text, CachedLayer? Layer, bool IsEmpty);

/// <summary>The file system of a stage after some step.</summary>
/// <param name="Id">Equal only for equal files.</param>
/// <param name="Directories">The layers, lowest first.</param>
sealed record Snapshot(
    string Id,
    BaseImage? Base,
    ImmutableList<string> Directories,
    ImmutableList<HistoryEntry> History
)
{
    public static Snapshot Scratch { get; } = new("scratch", null, [], []);

    public static Snapshot Of(BaseImage image) =>
        new(
            CacheKey.Of(image.Local.Content.Layers.Select(layer => layer.DiffId.Hex)),
            image,
            [.. image.Local.Layers],
            []
        );

    public Snapshot After(string text, CachedLayer? layer)
    {
        var isEmpty = layer?.IsEmpty ?? true;
        var next = this with { History = History.Add(new HistoryEntry(text, layer, isEmpty)) };
        return layer is null
            ? next
            : next with
            {
                Id = CacheKey.Of(Id, layer.Id),
                Directories = isEmpty ? Directories : Directories.Add(layer.Files),
            };
    }
}
