using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Orchestrator.Model.Gateways;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Schema;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Tests;

/// <summary>Fields and kinds that have no declaration are stored as they came.</summary>
public sealed class LosslessStorageTests
{
    const string Undeclared = "undeclared";
    const string Value = """{"off":false,"none":[],"empty":"","big":9007199254740993,"null":null}""";

    readonly StateFixture _store = new();

    public static TheoryData<string> KindNames => [.. Kinds.All.Select(kind => kind.Name)];

    [Theory]
    [MemberData(nameof(KindNames))]
    public void An_undeclared_field_survives_a_command_and_a_snapshot_at_every_level(string name)
    {
        var kind = Kinds.Find(name)!;
        var json = Sample(kind.Schema);
        (json["apiVersion"], json["kind"], json["metadata"]!["name"]) = (kind.ApiVersion, kind.Name, "x");
        var resource = StateFixture.Parse(json.ToJsonString());

        _store.Apply(new Create(resource));

        var stored = JsonNode.Parse(ModelJson.Encode(_store.ThroughSnapshot().Find(resource.Key)!));
        Assert.Contains("$.metadata.ownerReferences[0]", UndeclaredPaths(json));
        Assert.Equal(UndeclaredPaths(json), UndeclaredPaths(stored));
    }

    [Theory]
    [InlineData("name")]
    [InlineData("namespace")]
    [InlineData("key")]
    [InlineData("otherFields")]
    public void A_field_named_like_a_member_of_the_record_survives(string field)
    {
        var widget = StateFixture.Parse(
            $$"""{"apiVersion":"example.com/v1","kind":"Widget","metadata":{"name":"w"},"{{field}}":"kept"}"""
        );

        _store.Apply(new Create(widget));

        Assert.Equal(
            "kept",
            Assert.IsType<Unstructured>(_store.ThroughSnapshot().Find(widget.Key)).Field(field)?.GetString()
        );
    }

    [Theory]
    [InlineData("v1", "ConfigMap")]
    [InlineData("apps/v1", "Deployment")]
    [InlineData("example.com/v1", "Widget")]
    public void An_update_of_an_undeclared_field_alone_is_a_change_and_a_repeated_one_is_none(
        string apiVersion,
        string kind
    )
    {
        _store.Apply(new Create(With(1)));

        Assert.Single(_store.Apply(new Update(With(2))).Changes);
        Assert.Empty(_store.Apply(new Update(With(2))).Changes);

        Resource With(int value) =>
            StateFixture.Parse(
                $$"""{"apiVersion":"{{apiVersion}}","kind":"{{kind}}","metadata":{"name":"x"},"extra":{{value}}}"""
            );
    }

    [Fact]
    public void Kinds_of_one_name_in_different_groups_coexist()
    {
        string[] versions = ["gateway.networking.k8s.io/v1", "networking.istio.io/v1", "v1"];
        var gateways = versions
            .Select(version =>
                StateFixture.Parse($$$"""{"apiVersion":"{{{version}}}","kind":"Gateway","metadata":{"name":"g"}}""")
            )
            .ToList();

        _store.Apply([.. gateways.Select(each => new Create(each))]);

        var state = _store.ThroughSnapshot();
        Assert.Equal(versions, gateways.Select(each => state.Find(each.Key)!.ApiVersion));
        Assert.Single(state.All<Gateway>(Gateway.KindName));
        Assert.IsType<Unstructured>(Assert.Single(state.All<Resource>("Gateway.networking.istio.io")));
        _store.Apply(new Delete(gateways[1].Key));
        Assert.Equal([true, false, true], gateways.Select(each => _store.State.Find(each.Key) is not null));
    }

    [Fact]
    public void Spec_and_status_of_an_unstructured_object_are_written_separately()
    {
        _store.Apply(new Create(Widget(spec: 1, status: 1)));
        _store.Apply(new Update(Widget(spec: 2, status: 2)));
        _store.Apply(new UpdateStatus(Widget(spec: 3, status: 3)));

        var stored = Assert.IsType<Unstructured>(_store.State.Find(Widget(0, 0).Key));
        Assert.Equal(
            (2, 3, 2L),
            (stored.Field("spec")?.GetInt32(), stored.Field("status")?.GetInt32(), stored.Metadata.Generation)
        );

        static Resource Widget(int spec, int status) =>
            StateFixture.Parse(
                $$"""{"apiVersion":"example.com/v1","kind":"Widget","metadata":{"name":"w"},"spec":{{spec}},"status":{{status}}}"""
            );
    }

    [Theory]
    [InlineData(false, null, null)]
    [InlineData(true, 1, 2)]
    public void Only_an_indexed_command_numbers_its_changes(bool indexed, int? second, int? third)
    {
        _store.Apply(new Create(Named("same")));
        _store.Indexed = indexed;

        var changes = _store
            .Apply(new Create(Named("a")), new Update(Named("same")), new Create(Named("b")), new Create(Named("c")))
            .Changes;

        Assert.Equal([null, second, third], changes.Select(change => change.After!.Metadata.ChangeIndex));
        Assert.Empty(_store.Apply(new Update(Named("c"))).Changes);
        var relabelled = Named("c") with { Metadata = changes[2].After!.Metadata with { GenerateName = "c-" } };
        Assert.Null(Assert.Single(_store.Apply(new Update(relabelled)).Changes).After!.Metadata.ChangeIndex);

        static Namespace Named(string name) => new() { Metadata = new ObjectMeta { Name = name } };
    }

    /// <summary>An object with every record that can be reached from a type, each with an undeclared field.</summary>
    static JsonNode Sample(JsonTypeInfo schema)
    {
        switch (schema.Kind)
        {
            case JsonTypeInfoKind.Enumerable:
                return new JsonArray(Sample(SchemaOf(schema.ElementType!)));
            case JsonTypeInfoKind.Dictionary:
                return new JsonObject { ["key"] = Sample(SchemaOf(schema.ElementType!)) };
            case JsonTypeInfoKind.Object:
                Assert.True(schema.Type.IsAssignableTo(typeof(Extensible)), $"{schema.Type.Name} is not Extensible");
                var json = new JsonObject { [Undeclared] = JsonNode.Parse(Value) };
                foreach (
                    var property in schema.Properties.Where(each => each is { Set: not null, IsExtensionData: false })
                )
                {
                    if (property.IsRequired || HasRecords(SchemaOf(property.PropertyType)))
                        json[property.Name] = Sample(SchemaOf(property.PropertyType));
                }

                return json;
            default:
                return schema.Type.IsEnum ? Enum.GetNames(schema.Type)[0]
                    : schema.Type.IsPrimitive ? (JsonNode)1
                    : "1";
        }
    }

    static bool HasRecords(JsonTypeInfo schema) =>
        schema.Kind == JsonTypeInfoKind.Object || (schema.ElementType is { } element && HasRecords(SchemaOf(element)));

    static JsonTypeInfo SchemaOf(Type type) => ModelJson.SchemaOf(Nullable.GetUnderlyingType(type) ?? type);

    static List<string> UndeclaredPaths(JsonNode? node) =>
        node switch
        {
            JsonArray list => [.. list.SelectMany(UndeclaredPaths)],
            JsonObject map =>
            [
                .. map.SelectMany(field =>
                        field.Value?.ToJsonString() == Value ? [map.GetPath()] : UndeclaredPaths(field.Value)
                    )
                    .Order(StringComparer.Ordinal),
            ],
            _ => [],
        };
}
