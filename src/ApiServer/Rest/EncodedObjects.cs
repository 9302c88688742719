using System.Buffers;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiServer.Documents;
using Orchestrator.ApiServer.Nodes;
using Orchestrator.Model.Meta;
using Orchestrator.Store.Memory;

namespace Orchestrator.ApiServer.Rest;

/// <summary>
/// The JSON that clients get of an object. Records are immutable, so it is made once for the response to a write, all
/// watchers and later lists, and is collected with its record.
/// </summary>
static class EncodedObjects
{
    /// <summary>Larger objects are mostly data, which is cheap to encode and expensive to hold twice.</summary>
    const int MaxCachedBytes = 32 << 10;

    static readonly BudgetedCache<Encoded> Cache = new(MemoryBudget.Process);

    /// <param name="version">In place of the object's own.</param>
    public static byte[] Of(ObjectCodec codec, Resource resource, ResourceVersion? version, DateTimeOffset now)
    {
        var heartbeat = NodeHeartbeats.StatusTime(resource, now);
        var shown = version ?? (resource.Metadata.ResourceVersion is null ? null : ResourceVersion.Of(resource));
        if (
            Cache.Find(resource) is { } known
            && ReferenceEquals(known.Kind, codec.Served)
            && known.Version == shown
            && known.Heartbeat == heartbeat
        )
            return known.Json;
        var json = heartbeat is { } time
            ? WithHeartbeat(codec.Present(resource, version), time)
            : Encode(writer => codec.Write(writer, resource, version));
        if (json.Length <= MaxCachedBytes)
            Cache.Set(resource, new Encoded(codec.Served, shown, heartbeat, json), json.Length);
        return json;
    }

    /// <summary>Without kind and apiVersion, as in a list of a built-in kind, whose objects begin with those two.</summary>
    public static byte[] WithoutType(byte[] json)
    {
        var reader = new Utf8JsonReader(json);
        reader.Read();
        while (reader.Read() && (reader.ValueTextEquals("kind"u8) || reader.ValueTextEquals("apiVersion"u8)))
            reader.Skip();
        return [(byte)'{', .. json.AsSpan((int)reader.TokenStartIndex)];
    }

    public static byte[] Encode(JsonNode json) => Encode(writer => json.WriteTo(writer));

    public static byte[] Encode(Action<Utf8JsonWriter> write)
    {
        var bytes = new ArrayBufferWriter<byte>(4096);
        using (var writer = new Utf8JsonWriter(bytes, Responses.JsonOptions))
            write(writer);
        return bytes.WrittenSpan.ToArray();
    }

    static byte[] WithHeartbeat(JsonObject node, DateTimeOffset time)
    {
        NodeHeartbeats.AddStatusTime(node, time);
        return Encode(node);
    }

    sealed record Encoded(ResourceDefinition Kind, ResourceVersion? Version, DateTimeOffset? Heartbeat, byte[] Json);
}
