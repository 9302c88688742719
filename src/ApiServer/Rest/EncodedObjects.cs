using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Codec;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiServer.Documents;
using Orchestrator.ApiServer.Nodes;
using Orchestrator.Model.Meta;
using Orchestrator.Store.Memory;

namespace Orchestrator.ApiServer.Rest;

/// <summary>
/// The JSON and the protobuf that clients get of an object. Records are immutable, so each is made once for the response
/// to a write, all watchers and later lists, and is collected with its record.
/// </summary>
static class EncodedObjects
{
    /// <summary>Larger objects are mostly data, which is cheap to encode and expensive to hold twice.</summary>
    const int MaxCachedBytes = 32 << 10;

    static readonly BudgetedCache<Encoded> Cache = new(MemoryBudget.Process);

    /// <param name="version">In place of the object's own.</param>
    /// <param name="asProtobuf">The message, without an envelope.</param>
    public static byte[] Of(
        ObjectCodec codec,
        Resource resource,
        ResourceVersion? version,
        DateTimeOffset now,
        bool asProtobuf = false
    )
    {
        var heartbeat = NodeHeartbeats.StatusTime(resource, now);
        var shown = version ?? (resource.Metadata.ResourceVersion is null ? null : ResourceVersion.Of(resource));
        var known =
            Cache.Find(resource) is { } found
            && ReferenceEquals(found.Kind, codec.Served)
            && found.Version == shown
            && found.Heartbeat == heartbeat
                ? found
                : new Encoded(codec.Served, shown, heartbeat);
        if ((asProtobuf ? known.Protobuf : known.Json) is { } cached)
            return cached;
        var bytes = (heartbeat, asProtobuf) switch
        {
            (null, false) => Encode(writer => codec.Write(writer, resource, version)),
            (null, true) => codec.ToProtobuf(resource, version),
            ({ } time, false) => Encode(WithHeartbeat(codec.Present(resource, version), time)),
            ({ } time, true) => ProtobufWriter.Encode(
                WithHeartbeat(codec.Present(resource, version), time),
                codec.Served.Schema
            ),
        };
        if (bytes.Length <= MaxCachedBytes)
        {
            var both = asProtobuf ? known with { Protobuf = bytes } : known with { Json = bytes };
            Cache.Set(resource, both, (both.Json?.Length ?? 0) + (both.Protobuf?.Length ?? 0));
        }

        return bytes;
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
        using var scratch = new Scratch(RecordWriter.Options);
        write(scratch.Writer);
        return scratch.Written.ToArray();
    }

    static JsonObject WithHeartbeat(JsonObject node, DateTimeOffset time)
    {
        NodeHeartbeats.AddStatusTime(node, time);
        return node;
    }

    sealed record Encoded(ResourceDefinition Kind, ResourceVersion? Version, DateTimeOffset? Heartbeat)
    {
        public byte[]? Json { get; init; }

        public byte[]? Protobuf { get; init; }
    }
}
