using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Orchestrator.Cli.Connection;
using Orchestrator.Compose.Conversion;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;

namespace Orchestrator.Cli.Commands.Applications.Compose;

/// <summary>What Docker knows by being one machine: where the project's directory is, and what was pulled.</summary>
sealed partial class ProjectState
{
    const string Key = "state.json";

    string _saved = "";

    public ProjectHome? Home { get; set; }

    /// <summary>Those of other registries, by their name in the file.</summary>
    public Dictionary<string, PulledImage> Images { get; set; } = [];

    public static ProjectState Of(ProjectObjects objects, IEnumerable<Resource> live)
    {
        var name = ComposeNames.StateOf(objects.Project);
        try
        {
            var text = live.OfType<ConfigMap>().FirstOrDefault(each => each.Name == name)?.Data.GetValueOrDefault(Key);
            var state = JsonSerializer.Deserialize(text ?? "{}", StateJson.Default.ProjectState) ?? new();
            state._saved = state.Encode();
            return state;
        }
        catch (JsonException damaged)
        {
            throw new CliException($"configmap/{name} is damaged: {damaged.Message}");
        }
    }

    public async Task SaveAsync(ProjectObjects objects, CancellationToken token)
    {
        if (Encode() == _saved)
            return;
        JsonObject map = new() { ["apiVersion"] = "v1", ["kind"] = ConfigMap.KindName };
        (map.At("metadata")["name"], map.At("metadata")["namespace"]) = (
            ComposeNames.StateOf(objects.Project),
            objects.Namespace
        );
        map.At("metadata", "labels")[ComposeNames.ProjectLabel] = ComposeNames.LabelValue(objects.Project);
        map.At("data")[Key] = _saved = Encode();
        await objects.ApplyAsync([map], token);
    }

    string Encode() => JsonSerializer.Serialize(this, StateJson.Default.ProjectState);

    [JsonSerializable(typeof(ProjectState))]
    sealed partial class StateJson : JsonSerializerContext;
}

/// <param name="IsPinned">Services run it by its digest. That begins with the first pull that finds a new one.</param>
sealed record PulledImage(string Digest, bool IsPinned, ImageSettings Settings);
