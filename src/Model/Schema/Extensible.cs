using System.Text.Json;
using System.Text.Json.Serialization;

namespace Orchestrator.Model.Schema;

/// <summary>
/// A part of a stored object. Its record declares the fields that have an effect; all others are kept as they came, so
/// that nothing is lost between a client and the store, or between a template and its pods.
/// </summary>
public abstract record Extensible
{
    /// <summary>Null if there are none. Never modified: the setter is there because the serializer needs one.</summary>
    [JsonExtensionData]
    public Dictionary<string, JsonElement>? OtherFields { get; set; }
}
