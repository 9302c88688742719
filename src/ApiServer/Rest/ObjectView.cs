using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiServer.Conversion;
using Orchestrator.ApiServer.Documents;
using Orchestrator.ApiServer.Writers;
using Orchestrator.Model.Meta;

namespace Orchestrator.ApiServer.Rest;

/// <summary>The form in which a client wants objects: whole, as a table, or their metadata only.</summary>
sealed class ObjectView
{
    const string TableKind = "Table",
        MetadataKind = "PartialObjectMetadata";

    /// <summary>A list is flushed in pieces of about this size, so a large one takes little memory and lets others run.</summary>
    const int FlushBytes = 64 << 10;

    readonly RestRequest _request;
    readonly TimeProvider _clock;
    readonly string _as;
    readonly string _metaVersion;
    readonly TableView? _table;
    readonly VersionConverter _converter;

    /// <exception cref="ApiException">406.</exception>
    public ObjectView(RestRequest request, TimeProvider clock, VersionConverter converter)
    {
        var wanted = MediaRange
            .Parse(request.Http.Request.Headers.Accept.ToString())
            .FirstOrDefault(range =>
                (range.IsJson || range.IsProtobuf)
                && range
                    is { As: "" }
                        or { As: TableKind or MetadataKind or MetadataKind + "List", Version: "v1" or "v1beta1" }
            )
            ?? throw new ApiException(
                406,
                "NotAcceptable",
                "only the following media types are accepted: application/json"
            );
        (_request, _clock, _metaVersion) = (request, clock, $"meta.k8s.io/{wanted.Version}");
        _as = wanted.As.StartsWith(MetadataKind, StringComparison.Ordinal) ? MetadataKind : wanted.As;
        _table = _as == TableKind ? new TableView(request.Codec) : null;
        _converter = converter;
        request.Http.Response.Warn(request.Kind.Custom?.Warnings ?? []);
        if (_as == TableKind && request.Query("includeObject") is not ("" or "None" or "Metadata" or "Object"))
            throw ApiException.BadRequest("includeObject must be None, Metadata or Object");
    }

    /// <summary>Whether objects look the same to every client of this kind and version.</summary>
    public bool IsWhole => _as.Length == 0;

    /// <summary>Call it before objects are filtered by their fields or shown: they may need a conversion webhook.</summary>
    public Task PrepareAsync(params IEnumerable<Resource> resources) =>
        _converter.PrepareAsync(_request.Codec, resources, _request.Token);

    /// <summary>Responds with one object, or with its scale.</summary>
    public async Task WriteAsync(Resource resource, int code = 200, ResourceVersion? version = null)
    {
        await PrepareAsync(resource);
        await _request.Http.Response.WriteJsonAsync(
            _request.Subresource == "scale"
                ? EncodedObjects.Encode(ScaleWriter.Present(_request.Codec.Present(resource), _request.Kind))
                : Encode(resource, version),
            code
        );
    }

    public byte[] Encode(Resource resource, ResourceVersion? version = null) =>
        _as switch
        {
            _ when _table is not null => EncodedObjects.Encode(
                TableOf(version ?? ResourceVersion.Of(resource), Row(_table, resource, version))
            ),
            MetadataKind => EncodedObjects.Encode(MetadataOf(_request.Codec.Present(resource, version))),
            _ => EncodedObjects.Of(_request.Codec, resource, version, _clock.GetUtcNow()),
        };

    /// <summary>An object that carries nothing but a position.</summary>
    public JsonObject Bookmark(ResourceVersion version) =>
        _as == TableKind
            ? TableOf(version)
            : new JsonObject
            {
                ["kind"] = IsWhole ? _request.Kind.Kind : MetadataKind,
                ["apiVersion"] = IsWhole ? _request.Kind.ApiVersion : _metaVersion,
                ["metadata"] = new JsonObject { ["resourceVersion"] = version.ToString() },
            };

    public async Task WriteListAsync(JsonObject metadata, IEnumerable<Resource> items)
    {
        await PrepareAsync(items);
        if (IsWhole && _request.Kind.Custom is not null)
            metadata.TryAdd("continue", "");
        var response = _request.Http.Response;
        response.BeginJson();
        await using var writer = new Utf8JsonWriter(response.BodyWriter, Responses.JsonOptions);
        writer.WriteStartObject();
        writer.WriteString(
            "kind",
            _as == TableKind ? TableKind
                : IsWhole ? _request.Kind.ListKind
                : $"{MetadataKind}List"
        );
        writer.WriteString("apiVersion", IsWhole ? _request.Kind.ApiVersion : _metaVersion);
        writer.WritePropertyName("metadata");
        metadata.WriteTo(writer);
        if (_table is not null)
        {
            writer.WritePropertyName("columnDefinitions");
            _table.Definitions().WriteTo(writer);
        }

        writer.WriteStartArray(_as == TableKind ? "rows" : "items");
        long flushed = 0;
        foreach (var resource in items)
        {
            writer.WriteRawValue(Item(resource), skipInputValidation: true);
            if (writer.BytesCommitted + writer.BytesPending - flushed < FlushBytes)
                continue;
            await writer.FlushAsync(_request.Token);
            await response.BodyWriter.FlushAsync(_request.Token);
            flushed = writer.BytesCommitted;
            await Task.Yield();
        }

        writer.WriteEndArray();
        writer.WriteEndObject();
    }

    byte[] Item(Resource resource)
    {
        var json = _table is not null ? EncodedObjects.Encode(Row(_table, resource, null)) : Encode(resource);
        return IsWhole && _request.Kind.IsBuiltIn ? EncodedObjects.WithoutType(json) : json;
    }

    JsonObject MetadataOf(JsonObject document)
    {
        document.Remove("metadata", out var metadata);
        return new JsonObject
        {
            ["kind"] = MetadataKind,
            ["apiVersion"] = _metaVersion,
            ["metadata"] = metadata,
        };
    }

    JsonObject TableOf(ResourceVersion version, params JsonNode[] rows) =>
        new()
        {
            ["kind"] = TableKind,
            ["apiVersion"] = _metaVersion,
            ["metadata"] = new JsonObject { ["resourceVersion"] = version.ToString() },
            ["columnDefinitions"] = _table?.Definitions(),
            ["rows"] = new JsonArray(rows),
        };

    JsonObject Row(TableView table, Resource resource, ResourceVersion? version)
    {
        var document = _request.Codec.Present(resource, version);
        var row = table.Row(resource, document, _clock.GetUtcNow());
        row["object"] = _request.Query("includeObject") switch
        {
            "None" => null,
            "Object" => document,
            _ => MetadataOf(document),
        };
        return row;
    }
}
