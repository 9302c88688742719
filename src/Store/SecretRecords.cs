using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.Store;

/// <summary>The records that make all servers switch keys, or purge a Secret, at the same log entry.</summary>
static class SecretRecords
{
    /// <summary>Holds the id of the key that encrypts. Without it nothing is encrypted.</summary>
    public static ResourceKey ActiveKey { get; } = new(Record.KindName, "", "encryption-key");

    /// <summary>Holds the last purge as "request/namespace/name"; the request id makes each purge a change.</summary>
    public static ResourceKey Purge { get; } = new(Record.KindName, "", "secret-purge");

    public static string? ActiveKeyId(ClusterState state) => (state.Find(ActiveKey) as Record)?.Data;

    public static Record ForKey(string id) => Of(ActiveKey, id);

    public static Record ForPurge(ResourceKey secret, string request) =>
        Of(Purge, $"{request}/{secret.Namespace}/{secret.Name}");

    public static ResourceKey? PurgedBy(Record record) =>
        record.Key == Purge && record.Data.Split('/', 3) is [_, var @namespace, var name]
            ? new ResourceKey(Secret.KindName, @namespace, name)
            : null;

    static Record Of(ResourceKey key, string data) =>
        new()
        {
            Metadata = new ObjectMeta { Name = key.Name, Uid = key.Name },
            Data = data,
        };
}
