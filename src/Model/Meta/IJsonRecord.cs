using System.Text.Json.Serialization.Metadata;

namespace Orchestrator.Model.Meta;

/// <summary>A value that is stored as the JSON of a <see cref="Record"/>.</summary>
public interface IJsonRecord<TSelf>
    where TSelf : IJsonRecord<TSelf>
{
    static abstract JsonTypeInfo<TSelf> Json { get; }
}
