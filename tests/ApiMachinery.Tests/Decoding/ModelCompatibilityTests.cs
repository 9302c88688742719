using System.Text.Json.Serialization.Metadata;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.Model;
using Orchestrator.Model.Values;
using Orchestrator.Testing.Kubernetes;

namespace Orchestrator.ApiMachinery.Tests.Decoding;

public sealed class ModelCompatibilityTests
{
    /// <summary>Otherwise a stored object could not be decoded into a response.</summary>
    [Fact]
    public void A_field_of_a_record_has_the_type_of_the_upstream_field_of_its_name() =>
        JsonDifferences.AssertNone(
            from kind in Kinds.All
            let schema = UpstreamSchemas.Find(kind.ApiVersion, kind.Name)
            where schema is not null
            from mismatch in Mismatches(kind.Type, schema, kind.Name)
            select mismatch
        );

    static IEnumerable<string> Mismatches(Type type, Schema schema, string path)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        var info = ModelJson.SchemaOf(type);
        if (schema.Type == SchemaType.Struct && info.Kind == JsonTypeInfoKind.Object)
            return info
                .Properties.Where(each => schema.Fields.ContainsKey(each.Name))
                .SelectMany(each =>
                    Mismatches(each.PropertyType, schema.Fields[each.Name].Schema, $"{path}.{each.Name}")
                );
        if (
            (schema.Type, info.Kind)
            is
                (SchemaType.Array, JsonTypeInfoKind.Enumerable)
                or
                (SchemaType.Map, JsonTypeInfoKind.Dictionary)
        )
            return Mismatches(info.ElementType!, schema.Items!, $"{path}[]");

        var fits = schema.Type switch
        {
            SchemaType.Text => type == typeof(string) || type.IsEnum,
            SchemaType.Bytes => type == typeof(string), // base64
            SchemaType.Boolean => type == typeof(bool),
            SchemaType.Integer32 => type == typeof(int),
            SchemaType.Integer64 => type == typeof(int) || type == typeof(long),
            SchemaType.Quantity => type == typeof(Quantity),
            SchemaType.IntOrString => type == typeof(IntOrString) || type == typeof(int),
            SchemaType.Time or SchemaType.MicroTime => type == typeof(DateTimeOffset),
            _ => schema.Type == SchemaType.Any || type == typeof(System.Text.Json.JsonElement),
        };
        return fits ? [] : [$"{path} is {type.Name} here and {schema.Type} upstream"];
    }
}
