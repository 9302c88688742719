using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Schema;
using Orchestrator.Model.State;
using Orchestrator.Testing;
using Words = System.Collections.Generic.SortedDictionary<string, string>;

namespace Orchestrator.Model.Tests;

/// <summary>Generates the file that <see cref="Vocabulary.Own"/> is read from.</summary>
public sealed class GeneratedVocabularyTests
{
    const string AnyName = "*";

    /// <summary>The type of a value whose content is not checked.</summary>
    const string Opaque = "";

    /// <summary>
    /// Release 0.2 implements these, though its vocabulary has only a wildcard for them. If they were listed, they would
    /// be rejected beside its servers. Never add to this list.
    /// </summary>
    static readonly Dictionary<string, string> ImplementedUnlisted = new()
    {
        ["Container"] = "volumeDevices",
        ["Endpoint"] = "zone hints",
        ["EndpointPort"] = "appProtocol",
        ["LocalVolume"] = "fsType",
        ["NamespaceSpec"] = "finalizers",
        ["NodeSpec"] = "providerID",
        ["PersistentVolumeClaimSpec"] = "volumeMode dataSource dataSourceRef volumeAttributesClassName",
        ["PersistentVolumeSpec"] = "volumeMode csi nfs iscsi mountOptions volumeAttributesClassName",
        ["PodSpec"] = "serviceAccountName serviceAccount automountServiceAccountToken",
        ["ServiceSpec"] =
            "loadBalancerClass allocateLoadBalancerNodePorts trafficDistribution externalIPs healthCheckNodePort",
        ["StorageClass"] = "allowedTopologies allowVolumeExpansion parameters mountOptions",
        ["Volume"] = "csi nfs iscsi ephemeral",
        ["VolumeProjection"] = "serviceAccountToken",
    };

    readonly SortedDictionary<string, Words> _types = new(StringComparer.Ordinal);

    [Fact]
    public void The_embedded_vocabulary_lists_every_kind_field_and_value_of_the_model()
    {
        Add(typeof(Command));
        var lines = _types.Select(type => $"  \"{type.Key}\": {JsonSerializer.Serialize(type.Value)}");
        var text = $"{{\n{string.Join(",\n", lines)}\n}}\n";
        Golden.Verify(RepoRoot.Below("src", "Model", "State", "vocabulary.json"), text);
    }

    /// <returns>The name under which other types refer to it.</returns>
    string Add(Type type)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        var schema = ModelJson.SchemaOf(type);
        if (schema.Kind == JsonTypeInfoKind.Enumerable)
            return Add(schema.ElementType!);
        var name = schema.Kind == JsonTypeInfoKind.Dictionary ? $"of {Add(schema.ElementType!)}" : type.Name;
        if (_types.ContainsKey(name))
            return name;
        if (type != typeof(Resource) && !type.IsEnum && schema.Kind == JsonTypeInfoKind.None)
            return Opaque;

        // Before its members, which may refer to it.
        var words = _types[name] = new(StringComparer.Ordinal);
        foreach (var (word, member) in MembersOf(type, schema))
            words[word] = member;
        return name;
    }

    IEnumerable<(string Word, string Type)> MembersOf(Type type, JsonTypeInfo schema)
    {
        if (type == typeof(Resource))
            return Kinds
                .All.Select(kind => (kind.Name, kind.Type))
                .Append((Name: AnyName, Type: typeof(Unstructured)))
                .Select(kind => ($"kind={kind.Name}", Add(kind.Type)));
        if (type.IsEnum)
            return Enum.GetNames(type).Select(value => ($"={value}", Opaque));
        if (schema.PolymorphismOptions is { TypeDiscriminatorPropertyName: var field } union)
            return union.DerivedTypes.Select(member =>
                ($"{field}={member.TypeDiscriminator}", AddUnionMember(member.DerivedType, field))
            );
        if (schema.Kind == JsonTypeInfoKind.Dictionary)
            return [(AnyName, Add(schema.ElementType!))];
        var extensions = type.GetCustomAttribute<ExtensionFieldsAttribute>()?.Names ?? [];
        return schema
            .Properties.Select(property =>
                property.IsExtensionData ? (AnyName, Opaque) : (property.Name, Add(property.PropertyType))
            )
            .Concat(extensions.Select(name => (name, Opaque)))
            .ExceptBy(ImplementedUnlisted.GetValueOrDefault(type.Name, "").Split(' '), member => member.Item1);
    }

    // A member's own schema lacks the discriminator.
    string AddUnionMember(Type type, string discriminator)
    {
        var name = Add(type);
        _types[name][discriminator] = Opaque;
        return name;
    }
}
