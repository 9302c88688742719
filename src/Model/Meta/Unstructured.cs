using System.Text.Json;
using System.Text.Json.Serialization;

namespace Orchestrator.Model.Meta;

/// <summary>An object of a kind that has no record: metadata, and JSON for all the rest.</summary>
public sealed record Unstructured : Resource
{
    const string Status = "status";

    [JsonConstructor]
    public Unstructured(string apiVersion, string kind)
        : base(apiVersion, kind) => _storageKind = Kinds.StorageName(apiVersion, kind);

    readonly string _storageKind;

    protected override string StorageKind() => _storageKind;

    /// <summary>A top-level field, such as <c>spec</c>; null if it is absent.</summary>
    public JsonElement? Field(string name) => OtherFields?.TryGetValue(name, out var value) == true ? value : null;

    public override Resource WithStatusOf(Resource other) => WithStatus(((Unstructured)other).Field(Status));

    public override Resource WithoutStatus() => WithStatus(null);

    public override bool SameStatusAs(Resource other) => other is Unstructured same && Same(same, Status);

    public override bool SameSpecAs(Resource other) =>
        other is Unstructured same && Names().Union(same.Names()).All(name => name == Status || Same(same, name));

    IEnumerable<string> Names() => OtherFields?.Keys ?? Enumerable.Empty<string>();

    bool Same(Unstructured other, string name) =>
        (Field(name), other.Field(name)) switch
        {
            ({ } left, { } right) => JsonElement.DeepEquals(left, right),
            (null, null) => true,
            _ => false,
        };

    Unstructured WithStatus(JsonElement? status)
    {
        var fields = (OtherFields ?? []).Where(field => field.Key != Status).ToDictionary();
        if (status is { } present)
            fields[Status] = present;
        return this with { OtherFields = fields.Count == 0 ? null : fields };
    }
}
