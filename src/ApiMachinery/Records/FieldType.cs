using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Schema;
using Orchestrator.Model.Values;

namespace Orchestrator.ApiMachinery.Records;

/// <summary>A type of Model, with upstream's type at the same place in an object.</summary>
public sealed class FieldType
{
    readonly Dictionary<string, RecordField> _byName;
    readonly IReadOnlyList<string> _extensions;
    readonly IReadOnlyList<string> _knownUpstream;
    readonly UpstreamRestrictionAttribute? _restriction;

    internal FieldType(Type type, Schema? upstream)
    {
        (Stored, Upstream) = (ModelJson.SchemaOf(type), upstream);
        Shape = ShapeOf(Stored);
        EnumNames = type.IsEnum ? Enum.GetNames(type) : [];
        Fields =
        [
            .. Stored.Properties.Where(each => !each.IsExtensionData).Select(each => new RecordField(each, upstream)),
        ];
        NeverAbsent = [.. Fields.Where(each => each.IsRequired || each.IsPositional || each.Default is not null)];
        _byName = Fields.ToDictionary(each => each.Name);
        _extensions = type.GetCustomAttribute<ExtensionFieldsAttribute>()?.Names ?? [];
        _knownUpstream = type.GetCustomAttribute<KnownUpstreamAttribute>()?.Fields ?? [];
        _restriction = type.GetCustomAttribute<UpstreamRestrictionAttribute>();
    }

    public JsonTypeInfo Stored { get; }

    /// <summary>Null where only this control plane has the field, and below the root of an add-on's kind.</summary>
    public Schema? Upstream { get; }

    public FieldShape Shape { get; }

    public bool IsUnstructured => Stored.Type == typeof(Unstructured);

    /// <summary>Those that a record declares.</summary>
    public IReadOnlyList<RecordField> Fields { get; }

    public IReadOnlyList<string> EnumNames { get; }

    /// <summary>The names of upstream's fields, declared here or not.</summary>
    public IEnumerable<string> UpstreamNames => _knownUpstream.Concat(Upstream?.Fields.Keys ?? []);

    /// <summary>Of a list or a map.</summary>
    public FieldType Element =>
        field ??= FieldTable.Of(
            Stored.ElementType ?? throw new InvalidOperationException($"{Stored.Type} has no elements"),
            Upstream?.Type == SchemaType.Any ? Schema.Any : Upstream?.Items
        );

    internal RecordField[] NeverAbsent { get; }

    public RecordField? Find(string name) => _byName.TryGetValue(name, out var found) ? found : null;

    /// <summary>The record of a field or of its list's elements; null for maps, scalars and undeclared fields.</summary>
    public FieldType? RecordAt(string name) =>
        Find(name)?.Type switch
        {
            { Shape: FieldShape.Record } record => record,
            { Shape: FieldShape.List } list when list.Element.Shape == FieldShape.Record => list.Element,
            _ => null,
        };

    public bool HasEffect(string name) => _byName.ContainsKey(name) || _extensions.Contains(name);

    /// <summary>What becomes of a field that the record does not declare.</summary>
    public Undeclared Classify(string name, JsonNode? value)
    {
        if (_restriction?.Field == name && (_restriction.Part is { } part ? value.Child(part) : value) is not null)
            return Undeclared.Restriction;
        if (Upstream?.Type == SchemaType.Any || (IsUnstructured && Upstream?.PreservesUnknownFields == true))
            return Undeclared.FreeForm;
        if (Upstream?.Fields.ContainsKey(name) != true && !_knownUpstream.Contains(name))
            return Undeclared.Unknown;
        return IsUnstructured || HasEffect(name) ? Undeclared.Effective : Undeclared.Ineffective;
    }

    static FieldShape ShapeOf(JsonTypeInfo stored) =>
        stored.Kind switch
        {
            JsonTypeInfoKind.Object => FieldShape.Record,
            JsonTypeInfoKind.Enumerable => FieldShape.List,
            JsonTypeInfoKind.Dictionary => FieldShape.Map,
            _ when stored.Type == typeof(JsonElement) => FieldShape.Json,
            _ when stored.Type == typeof(string) => FieldShape.Text,
            _ when stored.Type == typeof(bool) => FieldShape.Boolean,
            _ when stored.Type == typeof(int) => FieldShape.Integer32,
            _ when stored.Type == typeof(long) => FieldShape.Integer64,
            _ when stored.Type == typeof(Quantity) => FieldShape.Quantity,
            _ when stored.Type == typeof(IntOrString) => FieldShape.IntOrString,
            _ when stored.Type == typeof(DateTimeOffset) => FieldShape.Time,
            _ when stored.Type.IsEnum => FieldShape.Enumeration,
            _ => throw new NotSupportedException($"a field can't be of type {stored.Type}"),
        };
}

public enum FieldShape
{
    Record,
    List,
    Map,
    Json,
    Text,
    Boolean,
    Integer32,
    Integer64,
    Quantity,
    IntOrString,
    Time,
    Enumeration,
}

public enum Undeclared
{
    /// <summary>Rejected.</summary>
    Unknown,

    /// <summary>Rejected: it restricts access upstream, and would not here.</summary>
    Restriction,

    /// <summary>Stored unchecked: upstream allows anything there.</summary>
    FreeForm,

    /// <summary>Stored, and read from there by the code that implements it.</summary>
    Effective,

    /// <summary>Stored with a warning.</summary>
    Ineffective,
}
