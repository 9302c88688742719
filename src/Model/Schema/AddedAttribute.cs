using System.Text.Json.Serialization.Metadata;

namespace Orchestrator.Model.Schema;

/// <summary>
/// A declared field that the first release dropped. For compatibility it counts as undeclared: it is left out of
/// <see cref="ModelJson.EncodeDeclared"/>, and survives the update of a client that does not know it.
/// </summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class AddedAttribute : Attribute
{
    public static bool IsOn(JsonPropertyInfo property) =>
        property.AttributeProvider?.IsDefined(typeof(AddedAttribute), inherit: true) == true;
}
