using System.Text.Json;
using System.Text.Json.Serialization;

namespace Orchestrator.Model.Meta;

/// <summary>Reads an object as the record of its kind, or as <see cref="Unstructured"/>.</summary>
sealed class ResourceConverter : JsonConverter<Resource>
{
    public override Resource Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        var (apiVersion, name) = TypeOf(reader);
        if (name is null) throw new JsonException("an object needs a kind");
        var schema = apiVersion is null
            ? Kinds.Find(name)?.Schema ?? throw new JsonException($"there is no kind {name}")
            : Kinds.Find(apiVersion, name)?.Schema ?? ModelJson.SchemaOf<Unstructured>();
        return (Resource)(JsonSerializer.Deserialize(ref reader, schema) ?? throw new JsonException($"expected a {name}, found null"));
    }

    public override void Write(Utf8JsonWriter writer, Resource value, JsonSerializerOptions options) =>
        JsonSerializer.Serialize(writer, value, options.GetTypeInfo(value.GetType()));

    // The reader is a copy, so that looking ahead moves nothing.
    static (string? ApiVersion, string? Kind) TypeOf(Utf8JsonReader reader)
    {
        if (reader.TokenType != JsonTokenType.StartObject) throw new JsonException("expected an object");
        string? apiVersion = null, kind = null;
        while ((apiVersion is null || kind is null) && reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var (isVersion, isKind) = (reader.ValueTextEquals("apiVersion"u8), reader.ValueTextEquals("kind"u8));
            reader.Read();
            if (reader.TokenType != JsonTokenType.String) reader.Skip();
            else if (isVersion) apiVersion = reader.GetString();
            else if (isKind) kind = reader.GetString();
        }

        return (apiVersion, kind);
    }
}
