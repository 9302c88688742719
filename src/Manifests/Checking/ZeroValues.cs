using System.Text.Json.Serialization.Metadata;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.Manifests.Text;
using Orchestrator.Model.Schema;

namespace Orchestrator.Manifests.Checking;

/// <summary>
/// Upstream can't tell <c>""</c> or <c>0</c> from an absent value unless its Go field is a pointer, and charts rely
/// on that. Our records can, so such values are removed before they are read.
/// </summary>
static class ZeroValues
{
    public static bool IsZero(Node value) =>
        value is ScalarNode scalar
        && (scalar is { Kind: ScalarKind.Text, Text: "" } || Scalars.WholeNumberOf(scalar) == 0);

    /// <summary>Whether a value sets nothing, at any depth, so that it needs no warning about having no effect.</summary>
    public static bool IsEmpty(Node value) =>
        value switch
        {
            MappingNode mapping => mapping.Entries.All(entry => IsEmpty(entry.Value) || IsZero(entry.Value)),
            SequenceNode list => list.Items.Count == 0,
            _ => value is ScalarNode { Kind: ScalarKind.Null } or ScalarNode { Text: "" },
        };

    /// <summary>Whether a zero value of this field has to be removed.</summary>
    /// <param name="isString">The value is <c>""</c>, not 0.</param>
    public static bool MeansUnset(JsonPropertyInfo property, SchemaField? upstream, bool isString) =>
        upstream is not null
        && (!upstream.IsPointer || upstream.Schema.EnumValues.Contains(""))
        && upstream.Schema.Type switch
        {
            SchemaType.Text => isString,
            SchemaType.Integer32 or SchemaType.Integer64 => !isString,
            var type => type == SchemaType.IntOrString,
        }
        && !property.IsRequired
        && property.Name != "value" // stays in the manifest, to reset a variable that another writer has set
        && (property.IsSetNullable || property.PropertyType.IsEnum || property.Said<DefaultAttribute>() is not null);

    public static bool IsPositional(JsonPropertyInfo property) =>
        property is { PropertyType.IsValueType: false }
        && property.AssociatedParameter is { IsMemberInitializer: false, HasDefaultValue: false, IsNullable: false };

    /// <summary>Go decodes a null in a list or a map as the zero value of the element's type.</summary>
    public static Node InPlaceOfNull(Node element, Type type) =>
        element is not ScalarNode { Kind: ScalarKind.Null } ? element
        : Field.SchemaOf(type).Kind == JsonTypeInfoKind.Object ? new MappingNode(element.Place, [])
        : Field.SchemaOf(type).Kind == JsonTypeInfoKind.Enumerable ? new SequenceNode(element.Place, [])
        : type == typeof(string) ? new ScalarNode(element.Place, "", ScalarKind.Text)
        : type == typeof(Model.Values.Quantity) ? new ScalarNode(element.Place, "0", ScalarKind.Integer)
        : element;
}
