using System.Text.Json;
using Orchestrator.Model.Meta;

namespace Orchestrator.Model.State;

/// <summary>
/// Reads a command. Every server reads every one, and the serializer is at its slowest in a list of different types: so those that only put objects, as nearly all do,
/// are read here as they are written. Whatever looks in any way different is left to the serializer, which alone says what a command is.
/// </summary>
public static class CommandReader
{
    static readonly ResourceConverter Resources = new();

    /// <exception cref="JsonException">The text is no command.</exception>
    public static Command Read(ReadOnlySpan<byte> json)
    {
        try
        {
            return Usual(json) ?? ModelJson.Decode<Command>(json);
        }
        catch (InvalidOperationException noText)
        {
            throw new JsonException(noText.Message, noText);
        }
    }

    /// <summary>Null for a command of another shape.</summary>
    internal static Command? Usual(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json);
        if (!Next(ref reader, JsonTokenType.StartObject) || !Field(ref reader, "requestId"u8, JsonTokenType.String)) return null;
        var requestId = reader.GetString()!; // it is a text
        if (!Field(ref reader, "time"u8, JsonTokenType.String) || !reader.TryGetDateTimeOffset(out var time) || !Field(ref reader, "author"u8, JsonTokenType.String)) return null;
        var author = reader.GetString()!; // likewise

        Fence? fence = null;
        var before = reader;
        var indexed = Field(ref reader, "indexed"u8, JsonTokenType.True);
        if (indexed) before = reader;
        else reader = before;
        if (Field(ref reader, "fence"u8, JsonTokenType.StartObject)) fence = (Fence?)JsonSerializer.Deserialize(ref reader, ModelJson.SchemaOf<Fence>());
        else reader = before;

        if (!Field(ref reader, "operations"u8, JsonTokenType.StartArray)) return null;
        var operations = new List<Operation>(1);
        while (Next(ref reader, JsonTokenType.StartObject))
        {
            if (Put(ref reader) is not { } operation || !Next(ref reader, JsonTokenType.EndObject)) return null;
            operations.Add(operation);
        }

        return reader.TokenType == JsonTokenType.EndArray && Next(ref reader, JsonTokenType.EndObject) && !reader.Read()
            ? new Command(requestId, time.ToUniversalTime(), author) { Indexed = indexed, Fence = fence, Operations = operations }
            : null;
    }

    static Operation? Put(ref Utf8JsonReader reader)
    {
        if (!Field(ref reader, "op"u8, JsonTokenType.String)) return null;
        Func<Resource, Operation>? make =
            reader.ValueTextEquals("updateStatus"u8) ? static resource => new UpdateStatus(resource)
            : reader.ValueTextEquals("update"u8) ? static resource => new Update(resource)
            : reader.ValueTextEquals("create"u8) ? static resource => new Create(resource)
            : null;
        return make is not null && Field(ref reader, "resource"u8, JsonTokenType.StartObject) ? make(Resources.Read(ref reader, typeof(Resource), ModelJson.Options)) : null;
    }

    static bool Field(ref Utf8JsonReader reader, ReadOnlySpan<byte> name, JsonTokenType value) =>
        Next(ref reader, JsonTokenType.PropertyName) && reader.ValueTextEquals(name) && Next(ref reader, value);

    static bool Next(ref Utf8JsonReader reader, JsonTokenType token) => reader.Read() && reader.TokenType == token;
}
