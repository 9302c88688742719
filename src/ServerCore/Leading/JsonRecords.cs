using System.Text.Json;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.ServerCore.Leading;

/// <summary>Records whose data is one JSON value.</summary>
static class JsonRecords
{
    public static ResourceKey KeyOf(string name) => new(Record.KindName, "", name);

    public static T? Read<T>(this ClusterState state, string name)
        where T : class => state.Find(KeyOf(name)) is Record record ? JsonSerializer.Deserialize<T>(record.Data) : null;

    public static List<T> ReadAll<T>(this ClusterState state, string prefix) =>
        [.. state.Records(prefix).Select(record => JsonSerializer.Deserialize<T>(record.Data)).OfType<T>()];

    public static Record Of<T>(string name, T value) =>
        new()
        {
            Metadata = new() { Name = name, Uid = name },
            Data = JsonSerializer.Serialize(value),
        };

    /// <summary>Fails if the record has changed since this state.</summary>
    public static Operation Put<T>(this ClusterState state, string name, T value) =>
        state.Find(KeyOf(name)) is { } stored
            ? new Update(Of(name, value) with { Metadata = stored.Metadata })
            : new Create(Of(name, value));

    /// <summary>Applies one operation to the state of a store that is not running.</summary>
    public static ClusterState Offline(this ClusterState state, Operation operation, DateTimeOffset now) =>
        StateMachine.Apply(
            state,
            new Command($"{Guid.NewGuid():N}", now, "restore") { Operations = [operation] }
        ) switch
        {
            { Result: Applied, Next: var next } => next,
            var failed => throw new InvalidOperationException($"the restored state rejects a change: {failed.Result}"),
        };
}
