using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Records;

namespace Orchestrator.ApiMachinery.Codec;

/// <summary>Something in a document that its record can't hold.</summary>
/// <param name="Type">What the value should be; for an undeclared field, the record that it is in.</param>
public sealed record ReadError(ReadErrorKind Kind, ValuePath? Path, FieldType Type, JsonNode? Found);

public enum ReadErrorKind
{
    WrongValue,
    Required,
    UnknownField,
    Restriction,
    TooDeep,
}

/// <summary>The way to a value from the root of its document, which is null.</summary>
/// <param name="Name">Null for the element at <paramref name="Index"/>.</param>
public sealed record ValuePath(ValuePath? Parent, string? Name, int Index = 0);
