using Orchestrator.ApiMachinery.Records;
using Orchestrator.ApiMachinery.Schemas;

namespace Orchestrator.ApiMachinery.Patching;

/// <summary>How a value is merged: by upstream's schema in a client's object, by its record in a stored one.</summary>
readonly record struct MergeRule(SchemaField Field, FieldType? Stored = null, ElementKeys? Keys = null)
{
    public string Name => Field.Name;

    public bool MergesElements => Keys is not null || Field.PatchStrategy.HasFlag(PatchStrategy.Merge);

    public bool HasKey => Keys is not null || Field.PatchMergeKey is not null;

    public MergeRule Element => new(new(Name, Field.Schema.Items ?? Schema.Any), Keys?.Element);

    public static MergeRule Of(Schema upstream) => new(new("", upstream));

    public static MergeRule Of(FieldType stored) => new(new("", Schema.Any), stored);

    public MergeRule Child(string name)
    {
        var declared = Stored?.Find(name);
        return new(
            Field.Schema.Fields.GetValueOrDefault(name) ?? new(name, Field.Schema.Items ?? Schema.Any),
            Stored?.Shape == FieldShape.Map ? Stored.Element : declared?.Type,
            ElementKeys.Of(declared)
        );
    }

    public ElementOrder Order() => new(Name, Field.PatchMergeKey, Keys);
}
