using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.NodeAgent.Builds.Files;
using Orchestrator.Oci;

namespace Orchestrator.NodeAgent.Builds;

/// <summary>
/// The manifest and configuration of a build's result. Its times are those at which the layers were made, so a build
/// that is all cached has the same digest again.
/// </summary>
sealed record BuiltImage(byte[] Manifest, byte[] Config)
{
    const string ConfigType = "application/vnd.oci.image.config.v1+json";
    const string TarType = "application/vnd.oci.image.layer.v1.tar";
    const string DockerTarType = "application/vnd.docker.image.rootfs.diff.tar";

    /// <param name="document">The stage's configuration, which still has the base image's history.</param>
    /// <param name="blobs">Of each layer in the snapshot's history that is not empty.</param>
    public static BuiltImage Of(
        JsonObject document,
        Snapshot snapshot,
        IReadOnlyDictionary<CachedLayer, LayerBlob> blobs
    )
    {
        var config = document.DeepClone().AsObject();
        var inherited = snapshot.Base?.Local.Content.Layers ?? [];
        List<LayerBlob> added =
        [
            .. snapshot
                .History.Where(entry => !entry.IsEmpty)
                .Select(entry => entry.Layer)
                .OfType<CachedLayer>()
                .Select(layer => blobs[layer]),
        ];
        var diffIds = inherited.Select(layer => layer.DiffId).Concat(added.Select(blob => blob.DiffId));
        config["rootfs"] = new JsonObject
        {
            ["type"] = "layers",
            ["diff_ids"] = new JsonArray([.. diffIds.Select(id => JsonValue.Create($"{id}"))]),
        };
        AddHistory(config, inherited.Count, snapshot.History);
        var configBytes = Encoding.UTF8.GetBytes(config.ToJsonString());
        JsonObject manifest = new()
        {
            ["schemaVersion"] = 2,
            ["mediaType"] = MediaTypes.OciManifest,
            ["config"] = Descriptor(ConfigType, $"{Digest.Of(configBytes)}", configBytes.Length),
            ["layers"] = new JsonArray([
                .. (snapshot.Base?.Layers ?? []).Select(layer =>
                    Descriptor(AsOci(layer.MediaType), layer.Digest, layer.Size)
                ),
                .. added.Select(blob => Descriptor(TarType + "+gzip", $"{blob.Digest}", blob.SizeBytes)),
            ]),
        };
        return new BuiltImage(Encoding.UTF8.GetBytes(manifest.ToJsonString()), configBytes);
    }

    static void AddHistory(JsonObject config, int inheritedLayers, IEnumerable<HistoryEntry> steps)
    {
        // Tools pair the entries with the layers, so a base without a matching history gets blank entries.
        if (
            config["history"] is not JsonArray history
            || history.Count(entry => $"{(entry as JsonObject)?["empty_layer"]}" != "true") != inheritedLayers
        )
            config["history"] = history = new JsonArray([
                .. Enumerable.Range(0, inheritedLayers).Select(_ => new JsonObject()),
            ]);
        var created = DateTime.TryParse(
            $"{config["created"]}",
            CultureInfo.InvariantCulture,
            DateTimeStyles.AdjustToUniversal,
            out var ofBase
        )
            ? ofBase
            : DateTime.UnixEpoch;
        foreach (var step in steps)
        {
            if (step.Layer?.Created is { } ran && ran > created)
                created = ran;
            JsonObject entry = new() { ["created"] = Format(created), ["created_by"] = step.Text };
            if (step.IsEmpty)
                entry["empty_layer"] = true;
            history.Add((JsonNode)entry);
        }

        config["created"] = Format(created);
    }

    static string Format(DateTime time) => time.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);

    static string AsOci(string? type) =>
        type switch
        {
            DockerTarType => TarType,
            DockerTarType + ".zstd" => TarType + "+zstd",
            not null when type.StartsWith(TarType, StringComparison.Ordinal) => type,
            _ => TarType + "+gzip",
        };

    static JsonObject Descriptor(string type, string? digest, long size) =>
        new()
        {
            ["mediaType"] = type,
            ["digest"] = digest,
            ["size"] = size,
        };
}
