using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.Model.Schema;

namespace Orchestrator.ApiMachinery.Records;

/// <summary>One row of the <see cref="FieldTable"/>: a field that a record declares.</summary>
public sealed class RecordField
{
    readonly JsonPropertyInfo _property;
    readonly Schema? _schema;

    internal RecordField(JsonPropertyInfo property, Schema? parent)
    {
        _property = property;
        Position = parent?.Layout.PositionOf(Name) ?? -1;
        Upstream = parent?.Fields.GetValueOrDefault(Name);
        _schema = parent?.Type == SchemaType.Any ? Schema.Any : Upstream?.Schema;
        IsPositional =
            !property.PropertyType.IsValueType
            && property.AssociatedParameter
                is { IsMemberInitializer: false, HasDefaultValue: false, IsNullable: false };
        if (Upstream is { PatchMergeKey: { } upstreamKey }) // kubectl confuses the TCP and the UDP port of one number
            MergeKeys = Upstream.Schema.ListMapKeys.Contains("protocol") ? [upstreamKey, "protocol"] : [upstreamKey];
        foreach (var attribute in property.AttributeProvider?.GetCustomAttributes(inherit: true) ?? [])
        {
            if (attribute is DefaultAttribute declared)
                (Default, DefaultUnless) = (JsonElement.Parse(declared.Json), declared.Unless);
            if (attribute is MergeKeyAttribute key)
                MergeKeys = [key.Name];
            IsImmutable |= attribute is ImmutableAttribute;
            IsCopied |= attribute is CopiedAttribute;
            IsSystemWritten |= attribute is SystemWrittenAttribute;
            IsAdded |= attribute is AddedAttribute;
        }
    }

    /// <summary>In JSON.</summary>
    public string Name => _property.Name;

    public FieldType Type => field ??= FieldTable.Of(_property.PropertyType, _schema);

    /// <summary>Null if upstream has no such field, or no schema for this part of the object.</summary>
    public SchemaField? Upstream { get; }

    /// <summary>Stored when the field is absent, and so a part of template hashes.</summary>
    public JsonElement? Default { get; }

    /// <summary>A sibling in whose presence there is no default.</summary>
    public string? DefaultUnless { get; }

    /// <summary>The fields that identify an element of this list; empty if the list is replaced whole.</summary>
    public IReadOnlyList<string> MergeKeys { get; } = [];

    public bool IsRequired => _property.IsRequired;

    /// <summary>A constructor parameter that must not be null. When absent it gets Go's zero value.</summary>
    public bool IsPositional { get; }

    /// <inheritdoc cref="ImmutableAttribute"/>
    public bool IsImmutable { get; }

    /// <inheritdoc cref="CopiedAttribute"/>
    public bool IsCopied { get; }

    /// <inheritdoc cref="SystemWrittenAttribute"/>
    public bool IsSystemWritten { get; }

    /// <inheritdoc cref="AddedAttribute"/>
    public bool IsAdded { get; }

    /// <summary>Among upstream's fields, or -1.</summary>
    internal int Position { get; }

    /// <summary>Null if the stored JSON leaves it out.</summary>
    public object? ValueIn(object record) =>
        _property.Get?.Invoke(record) is { } value && _property.ShouldSerialize?.Invoke(record, value) != false
            ? value
            : null;

    /// <summary>
    /// Whether the zero value stands for an absent one. Upstream can't tell them apart unless its Go field is a pointer,
    /// and charts rely on that.
    /// </summary>
    /// <param name="isString">The value is <c>""</c>, not 0.</param>
    public bool ZeroMeansUnset(bool isString) =>
        Upstream is { } upstream
        && (!upstream.IsPointer || upstream.Schema.EnumValues.Contains(""))
        && upstream.Schema.Type switch
        {
            SchemaType.Text => isString,
            SchemaType.Integer32 or SchemaType.Integer64 => !isString,
            var type => type == SchemaType.IntOrString,
        }
        && !IsRequired
        && Name != "value" // stays in the manifest, to reset a variable that another writer has set
        && (_property.IsSetNullable || Type.Shape == FieldShape.Enumeration || Default is not null);
}
