using System.Text.Json.Nodes;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Meta;

/// <summary>
/// Behaviours that each server lists in its record, so that a leader knows what the next leader may not understand.
/// </summary>
public static class ServerFeatures
{
    /// <summary>The start of the name of every server's record.</summary>
    public const string RecordPrefix = "server-";

    /// <summary>The field of the record that lists the features.</summary>
    public const string Field = "Features";

    /// <summary>Finds a workload's revision by the digest of the keys that its pods read.</summary>
    public const string ConfigDigests = "config-digests";

    public static IReadOnlyList<string> Own { get; } = [ConfigDigests];

    public static bool AllHave(ClusterState state, string feature) =>
        state
            .All<Record>(Record.KindName)
            .Where(record => record.Name.StartsWith(RecordPrefix, StringComparison.Ordinal))
            .All(record =>
                JsonNode.Parse(record.Data)?[Field] is JsonArray listed && listed.GetValues<string>().Contains(feature)
            );
}
