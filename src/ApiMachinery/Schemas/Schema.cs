using System.Collections.Frozen;
using System.Text.Json;

namespace Orchestrator.ApiMachinery.Schemas;

/// <summary>The type of a value in an object. Decoding, patching, field management and OpenAPI are driven by it.</summary>
public sealed class Schema
{
    /// <summary>Any JSON, kept as it is.</summary>
    public static Schema Any { get; } = new() { Type = SchemaType.Any };

    public required SchemaType Type { get; init; }

    /// <summary>Such as <c>io.k8s.api.core.v1.PodSpec</c>; null for a type that has no name.</summary>
    public string? Name { get; init; }

    /// <summary>Of an object, by JSON name, in Go's order. Set after construction, because types may contain themselves.</summary>
    public IReadOnlyDictionary<string, SchemaField> Fields { get; internal set; } =
        FrozenDictionary<string, SchemaField>.Empty;

    /// <summary>The elements of an array, or the values of a map.</summary>
    public Schema? Items { get; init; }

    /// <summary>How server-side apply merges an array.</summary>
    public ListType ListType { get; init; }

    /// <summary>The fields that identify an element if <see cref="ListType"/> is <see cref="ListType.Map"/>.</summary>
    public IReadOnlyList<string> ListMapKeys { get; init; } = [];

    /// <summary>An object or map that server-side apply replaces whole.</summary>
    public bool IsAtomic { get; init; }

    /// <summary>An object that keeps the fields which it does not declare.</summary>
    public bool PreservesUnknownFields { get; init; }

    /// <summary>The values that a string may have; empty if it may have any.</summary>
    public IReadOnlyList<string> EnumValues { get; init; } = [];

    /// <summary>The types that an <see cref="SchemaType.Any"/> is limited to, in the order of their protobuf numbers.</summary>
    public IReadOnlyList<Schema> Alternatives { get; init; } = [];

    /// <summary>Set at the root of a custom resource, which is decoded, defaulted and published by it.</summary>
    public StructuralSchema? Structural { get; init; }

    internal string[] SortedMapKeys => field ??= [.. ListMapKeys.Distinct().Order(StringComparer.Ordinal)];

    internal StructLayout Layout => field ??= new(Fields);
}

/// <summary>A field of an object.</summary>
public sealed record SchemaField(string Name, Schema Schema)
{
    public PatchStrategy PatchStrategy { get; init; }

    /// <summary>The field that identifies an element of this array in a strategic merge patch.</summary>
    public string? PatchMergeKey { get; init; }

    /// <summary>The default that OpenAPI publishes. It completes the keys of list elements.</summary>
    public JsonElement? Default { get; init; }

    /// <summary>A Go pointer: its zero value differs from an absent one.</summary>
    public bool IsPointer { get; init; }

    /// <summary>Left out of JSON when it is empty.</summary>
    public bool OmitEmpty { get; init; }

    /// <summary>Left out of JSON when it is zero, which <see cref="OmitEmpty"/> never does to a time.</summary>
    public bool OmitZero { get; init; }

    /// <summary>Listed as required in OpenAPI.</summary>
    public bool IsRequired { get; init; }

    /// <summary>Its protobuf number, after those of the inline structs that contain it; empty if it has none.</summary>
    public IReadOnlyList<int> ProtobufPath { get; init; } = [];
}

public enum SchemaType
{
    Any,
    Struct,
    Map,
    Array,
    Text,
    Bytes,
    Boolean,
    Integer32,
    Integer64,
    Number,
    Quantity,
    IntOrString,
    Time,
    MicroTime,
}

public enum ListType
{
    Atomic,
    Set,
    Map,
}

[Flags]
public enum PatchStrategy
{
    None = 0,
    Merge = 1,
    RetainKeys = 2,
    Replace = 4,
}
