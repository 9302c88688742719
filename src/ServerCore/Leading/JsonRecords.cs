using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.ServerCore.Leading;

/// <summary>Records whose data is one JSON value.</summary>
static class JsonRecords
{
    public static ResourceKey KeyOf(string name) => new(Record.KindName, "", name);

    public static T? Read<T>(this ClusterState state, string name)
        where T : class, IJsonRecord<T> => state.Read(name, T.Json);

    public static T? Read<T>(this ClusterState state, string name, JsonTypeInfo<T> json)
        where T : class =>
        state.Find(KeyOf(name)) is Record record ? JsonSerializer.Deserialize(record.Data, json) : null;

    public static List<T> ReadAll<T>(this ClusterState state, string prefix)
        where T : IJsonRecord<T> => state.ReadAll(prefix, T.Json);

    public static List<T> ReadAll<T>(this ClusterState state, string prefix, JsonTypeInfo<T> json) =>
        [.. state.Records(prefix).Select(record => JsonSerializer.Deserialize(record.Data, json)).OfType<T>()];

    public static Record Of<T>(string name, T value)
        where T : IJsonRecord<T> => Of(name, value, T.Json);

    public static Record Of(string name, string value) => Of(name, value, ServerJson.Default.String);

    /// <summary>Fails if the record has changed since this state.</summary>
    public static Operation Put<T>(this ClusterState state, string name, T value)
        where T : IJsonRecord<T> => state.Put(Of(name, value));

    public static Operation Put(this ClusterState state, string name, string value) => state.Put(Of(name, value));

    public static Operation Put<T>(this ClusterState state, string name, T value, JsonTypeInfo<T> json) =>
        state.Put(Of(name, value, json));

    static Operation Put(this ClusterState state, Record record) =>
        state.Find(record.Key) is { } stored
            ? new Update(record with { Metadata = stored.Metadata })
            : new Create(record);

    static Record Of<T>(string name, T value, JsonTypeInfo<T> json) =>
        new()
        {
            Metadata = new() { Name = name, Uid = name },
            Data = JsonSerializer.Serialize(value, json),
        };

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
