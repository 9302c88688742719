using System.Text.Json;

namespace Orchestrator.Oci;

/// <param name="IsForeign">
/// A non-distributable layer: clients fetch it elsewhere, so a registry need not have it.
/// </param>
public sealed record ContentReference(ContentDigest Digest, long Size, bool IsForeign = false);

/// <summary>What a registry must know of a manifest or an index, be it an image's or an artifact's.</summary>
/// <param name="Blobs">The configuration, then the layers. Empty for an index.</param>
/// <param name="Manifests">The entries of an index.</param>
/// <param name="ArtifactType">As the referrers API lists it: its own, else the media type of its configuration.</param>
public sealed record ManifestOutline(
    string MediaType,
    IReadOnlyList<ContentReference> Blobs,
    IReadOnlyList<ContentReference> Manifests,
    ContentDigest? Subject,
    string? ArtifactType,
    IReadOnlyDictionary<string, string> Annotations
)
{
    /// <summary>The distribution specification asks registries to accept this much.</summary>
    public const int MaxBytes = 4 << 20;

    /// <summary>Layers of a manifest, or entries of an index. Their digests are stored in one object.</summary>
    public const int MaxReferences = 4096;

    // Two readers must not see different content in one manifest.
    static readonly JsonDocumentOptions Strict = new() { AllowDuplicateProperties = false };

    /// <param name="contentType">What the sender calls it, without parameters.</param>
    /// <exception cref="ImageException">It is malformed; the message names the field.</exception>
    public static ManifestOutline Parse(ReadOnlyMemory<byte> content, string? contentType = null)
    {
        try
        {
            using var document = JsonDocument.Parse(content, Strict);
            return Read(document.RootElement, contentType);
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException)
        {
            throw Invalid($"it is not valid JSON: {malformed.Message}"); // the latter is for invalid Unicode
        }
    }

    static ManifestOutline Read(JsonElement root, string? contentType)
    {
        if (root.ValueKind != JsonValueKind.Object)
            throw Invalid("it is not a JSON object");
        if (Integer(root, "", "schemaVersion") != 2)
            throw Invalid("schemaVersion must be 2");
        var config = Field(root, "", "config", JsonValueKind.Object);
        var layers = Field(root, "", "layers", JsonValueKind.Array);
        var entries = Field(root, "", "manifests", JsonValueKind.Array);
        var type = TypeOf(Text(root, "", "mediaType"), contentType, hasEntries: entries is not null);
        if (MediaTypes.IsIndex(type) ? config is not null || layers is not null : entries is not null)
            throw Invalid("it has fields of both a manifest and an index"); // CVE-2021-41190
        if (MediaTypes.IsManifest(type) && config is null)
            throw Invalid("config is missing");
        var artifactType = Text(root, "", "artifactType");
        return new(
            type,
            config is { } first ? [Reference(first, "config"), .. References(layers, "layers")] : [],
            References(entries, "manifests"),
            Field(root, "", "subject", JsonValueKind.Object) is { } subject
                ? Reference(subject, "subject").Digest
                : null,
            artifactType is null or "" && config is { } typed ? Text(typed, "config.", "mediaType") : artifactType,
            Field(root, "", "annotations", JsonValueKind.Object) is { } notes
                ? notes.EnumerateObject().ToDictionary(note => note.Name, Annotation)
                : []
        );
    }

    static string Annotation(JsonProperty note) =>
        note.Value.ValueKind == JsonValueKind.String
            ? note.Value.ToString()
            : throw Invalid($"annotations.{note.Name} must be a string");

    static string TypeOf(string? declared, string? sent, bool hasEntries)
    {
        static bool IsKnown(string? type) =>
            type is not null && (MediaTypes.IsIndex(type) || MediaTypes.IsManifest(type));

        if (declared is null or "")
            return IsKnown(sent) ? sent! // IsKnown is false for null
                : hasEntries ? MediaTypes.OciIndex
                : MediaTypes.OciManifest;
        if (!IsKnown(declared))
            throw Invalid($"the media type {declared} is not supported");
        return IsKnown(sent) && sent != declared
            ? throw Invalid($"its mediaType is {declared}, but it was sent as {sent}")
            : declared;
    }

    static List<ContentReference> References(JsonElement? list, string path) =>
        list is not { } items ? []
        : items.GetArrayLength() > MaxReferences ? throw Invalid($"{path} has more than {MaxReferences} entries")
        : [.. items.EnumerateArray().Select((item, index) => Reference(item, $"{path}[{index}]"))];

    static ContentReference Reference(JsonElement descriptor, string path)
    {
        if (descriptor.ValueKind != JsonValueKind.Object)
            throw Invalid($"{path} must be an object");
        path += ".";
        if (!ContentDigest.TryParse(Text(descriptor, path, "digest"), out var digest))
            throw Invalid($"{path}digest is not a sha256 or sha512 digest");
        if (Integer(descriptor, path, "size") is not { } size || size < 0)
            throw Invalid($"{path}size must be a number of bytes");
        var type = Text(descriptor, path, "mediaType") ?? "";
        return new(
            digest,
            size,
            type.StartsWith("application/vnd.oci.image.layer.nondistributable.", StringComparison.Ordinal)
                || type.StartsWith("application/vnd.docker.image.rootfs.foreign.", StringComparison.Ordinal)
        );
    }

    static string? Text(JsonElement parent, string path, string name) =>
        Field(parent, path, name, JsonValueKind.String)?.GetString();

    static long? Integer(JsonElement parent, string path, string name) =>
        Field(parent, path, name, JsonValueKind.Number) is { } number && number.TryGetInt64(out var value)
            ? value
            : null;

    static JsonElement? Field(JsonElement parent, string path, string name, JsonValueKind kind) =>
        !parent.TryGetProperty(name, out var value) || value.ValueKind == JsonValueKind.Null ? null
        : value.ValueKind == kind ? value
        : throw Invalid($"{path}{name} must be a JSON {kind.ToString().ToLowerInvariant()}");

    static ImageException Invalid(string why) => new(ImageFault.Invalid, $"the manifest is invalid: {why}");
}
