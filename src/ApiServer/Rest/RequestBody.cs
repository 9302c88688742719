using System.Buffers;
using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Codec;
using Orchestrator.ApiMachinery.Decoding;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.ApiServer.Writers;
using Orchestrator.Manifests;
using Orchestrator.Manifests.Text;

namespace Orchestrator.ApiServer.Rest;

/// <summary>The body of a request as JSON, whether it came as JSON, YAML or protobuf.</summary>
/// <param name="Json">Null for an empty body.</param>
public sealed record RequestBody(JsonNode? Json, IReadOnlyList<string> DuplicateFields)
{
    /// <summary>As upstream: twice the largest object, which JSON's escapes can take.</summary>
    public const int MaxBytes = 3 << 20;

    const string Protobuf = ProtobufEnvelope.MediaType;

    static readonly Dictionary<string, PatchType> PatchTypes = new(StringComparer.OrdinalIgnoreCase)
    {
        ["application/json-patch+json"] = PatchType.Json,
        ["application/merge-patch+json"] = PatchType.Merge,
        ["application/strategic-merge-patch+json"] = PatchType.Strategic,
        ["application/apply-patch+yaml"] = PatchType.Apply,
    };

    /// <summary>A message for each key that a YAML body repeats.</summary>
    public IReadOnlyList<string> RepeatedKeys { get; init; } = [];

    /// <summary>Reads the body once more, if <see cref="Json"/> is already decoded as the request's kind.</summary>
    public Func<JsonObject>? Reread { get; init; }

    /// <exception cref="ApiException">It is something else.</exception>
    public JsonObject AsObject() =>
        Json as JsonObject ?? throw ApiException.BadRequest("the request body must be an object");

    /// <param name="decodeAs">The type that the body should have, to decode it while it is parsed.</param>
    public static async Task<RequestBody> ReadAsync(RestRequest request, Schema? decodeAs = null)
    {
        var type = MediaTypeOf(request);
        var bytes = await BytesAsync(request);
        var body = type switch
        {
            _ when bytes.Length == 0 => new RequestBody(null, []),
            "" or "application/json" => TryDecode(bytes, decodeAs) ?? FromJson(bytes),
            "application/yaml" => FromYaml(bytes),
            Protobuf when request.Kind.IsBuiltIn || request.Verb.StartsWith("delete", StringComparison.Ordinal) =>
                FromProtobuf(bytes, decodeAs),
            _ => throw Unsupported([
                "application/json",
                "application/yaml",
                .. request.Kind.IsBuiltIn ? [Protobuf] : Array.Empty<string>(),
            ]),
        };
        return body.Bounded(request);
    }

    public static async Task<(PatchType Type, RequestBody Body)> ReadPatchAsync(RestRequest request)
    {
        if (!PatchTypes.TryGetValue(MediaTypeOf(request), out var type) || !Takes(type))
            throw Unsupported(PatchTypes.Where(each => Takes(each.Value)).Select(each => each.Key));
        var bytes = await BytesAsync(request);
        return (type, (type == PatchType.Apply ? FromYaml(bytes) : FromJson(bytes)).Bounded(request));

        bool Takes(PatchType type) => type != PatchType.Strategic || request.Kind.IsBuiltIn;
    }

    RequestBody Bounded(RestRequest request) =>
        request.Kind.Custom is null && InputLimits.ListEntriesOf(Json) > InputLimits.MaxListEntries
            ? throw ApiException.TooLarge($"Request entity too large: it {InputLimits.TooManyEntries}")
            : this;

    // A list entry takes three bytes, so a short body is within the limit that must hold before anything is decoded.
    static RequestBody? TryDecode(byte[] bytes, Schema? schema) =>
        schema is not null
        && bytes.Length <= 3 * InputLimits.MaxListEntries
        && ObjectDecoder.TryRead(bytes, schema) is { } decoded
            ? new(decoded, []) { Reread = () => ObjectDecoder.TryRead(bytes, schema)! } // as it did just now
            : null;

    // It is decoded as the kind that it names, and the writer refuses any other than the request's.
    static RequestBody FromProtobuf(byte[] bytes, Schema? schema) =>
        new(ProtobufDecoder.Decode(bytes), []) { Reread = schema is null ? null : () => ProtobufDecoder.Decode(bytes) };

    static RequestBody FromJson(byte[] bytes) => new(JsonBody.Parse(bytes, out var duplicates), duplicates);

    // Nearly all clients send JSON, which is YAML too and much faster to read.
    static RequestBody FromYaml(byte[] bytes) =>
        bytes.AsSpan().TrimStart(" \t\r\n"u8) is var text
        && text.StartsWith("{"u8)
        && text[1..].TrimStart(" \t\r\n"u8).StartsWith("\""u8)
            ? FromJson(bytes)
            : new RequestBody(YamlBody.Parse(Encoding.UTF8.GetString(bytes), out var repeated), [])
            {
                RepeatedKeys = repeated,
            };

    static string MediaTypeOf(RestRequest request) =>
        (request.Http.Request.ContentType ?? "").Split(';')[0].Trim().ToLowerInvariant();

    static ApiException Unsupported(IEnumerable<string> types) =>
        ApiException.UnsupportedMediaType(
            $"the body of the request was in an unknown format - accepted media types include: {string.Join(", ", types)}"
        );

    static async Task<byte[]> BytesAsync(RestRequest request)
    {
        if (request.Http.Request.ContentLength > MaxBytes)
            throw TooLarge();
        var reader = request.Http.Request.BodyReader;
        var bytes = new ArrayBufferWriter<byte>();
        while (true)
        {
            var read = await reader.ReadAsync(request.Token);
            if (read is { IsCompleted: true, Buffer.Length: <= MaxBytes } && bytes.WrittenCount == 0)
            {
                var whole = read.Buffer.ToArray();
                reader.AdvanceTo(read.Buffer.End);
                return whole;
            }

            foreach (var segment in read.Buffer)
                bytes.Write(segment.Span);
            reader.AdvanceTo(read.Buffer.End);
            if (bytes.WrittenCount > MaxBytes)
                throw TooLarge();
            if (read.IsCompleted)
                return bytes.WrittenSpan.ToArray();
        }

        static ApiException TooLarge() => ApiException.TooLarge($"Request entity too large: limit is {MaxBytes}");
    }
}
