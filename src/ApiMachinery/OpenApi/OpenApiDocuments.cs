using System.Buffers;
using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Registry;

namespace Orchestrator.ApiMachinery.OpenApi;

/// <summary>The OpenAPI documents of one registry, each built on first use. Callers must not change the returned bytes.</summary>
public sealed class OpenApiDocuments
{
    /// <summary>Clients ask for this with <c>@</c> before <c>v1.0</c>, but Go cannot parse that as a Content-Type.</summary>
    public const string V2ProtobufContentType = "application/com.github.proto-openapi.spec.v2.v1.0+protobuf";

    readonly Dictionary<string, Lazy<byte[]>> _v3;
    readonly Lazy<byte[]> _v3Index;
    readonly Lazy<byte[]> _v2Json;
    readonly Lazy<byte[]> _v2Protobuf;
    readonly ConcurrentDictionary<byte[], string> _hashes = new();

    public OpenApiDocuments(ResourceRegistry registry)
    {
        _v3 = registry
            .All.GroupBy(OpenApiPaths.GroupVersionPath)
            .ToDictionary(
                resources => resources.Key,
                resources => new Lazy<byte[]>(() => Serialize(Build(resources, isV3: true)))
            );
        _v3Index = new(() => Serialize(BuildIndex()));
        _v2Json = new(() => Serialize(Build(registry.All, isV3: false)));
        _v2Protobuf = new(() => GnosticEncoder.Encode(Build(registry.All, isV3: false)));
    }

    /// <summary>For <c>/openapi/v3</c>.</summary>
    public byte[] V3Index() => _v3Index.Value;

    /// <param name="groupVersionPath">Such as <c>api/v1</c> or <c>apis/apps/v1</c>.</param>
    /// <returns>Null if it is not served.</returns>
    public byte[]? V3(string groupVersionPath) => _v3.GetValueOrDefault(groupVersionPath)?.Value;

    public byte[] V2Json() => _v2Json.Value;

    public byte[] V2Protobuf() => _v2Protobuf.Value;

    /// <summary>The ETag of a document that this instance returned, and its <c>hash</c> parameter in the index.</summary>
    public string HashOf(byte[] document) =>
        _hashes.GetOrAdd(document, bytes => Convert.ToHexString(SHA256.HashData(bytes)));

    JsonObject BuildIndex()
    {
        var paths = new JsonObject();
        foreach (var (path, document) in _v3)
            paths[path] = new JsonObject
            {
                ["serverRelativeURL"] = $"/openapi/v3/{path}?hash={HashOf(document.Value)}",
            };
        return new() { ["paths"] = paths };
    }

    static JsonObject Build(IEnumerable<ResourceDefinition> resources, bool isV3)
    {
        var definitions = new OpenApiDefinitions(isV3);
        var paths = new OpenApiPaths(definitions, isV3);
        foreach (var resource in resources)
            paths.Add(resource);
        var document = new JsonObject
        {
            [isV3 ? "openapi" : "swagger"] = isV3 ? "3.0.0" : "2.0",
            ["info"] = new JsonObject { ["title"] = "Kubernetes", ["version"] = "v1.34" },
            ["paths"] = paths.All,
        };
        if (isV3)
            document["components"] = new JsonObject { ["schemas"] = definitions.All };
        else
            document["definitions"] = definitions.All;
        return document;
    }

    static byte[] Serialize(JsonObject document)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(buffer))
            document.WriteTo(writer);
        return buffer.WrittenSpan.ToArray();
    }
}
