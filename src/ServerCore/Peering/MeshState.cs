using System.Runtime.CompilerServices;
using System.Text.Json;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.ServerCore.Leading;

namespace Orchestrator.ServerCore.Peering;

/// <summary>The stored part of a <see cref="WireGuardReport"/>.</summary>
/// <param name="StandbyKeys">Separated by spaces.</param>
sealed record WireGuardRecord(string Key, string NextKey, bool BehindNat, int LinkMtu, string StandbyKeys, bool Ready)
{
    public const string Prefix = "wireguard-";

    public static ResourceKey KeyOf(string node) => JsonRecords.KeyOf(Prefix + node);
}

/// <summary>What the store holds of pod encryption. It is all in records, which users can neither edit nor roll back.</summary>
/// <param name="Mode">Never <see cref="EncryptionMode.Off"/>, which is a server's option and is not stored.</param>
sealed record MeshState(
    EncryptionMode Mode,
    IReadOnlyList<ServerInfo> Servers,
    IReadOnlyDictionary<string, WireGuardRecord> Nodes
)
{
    // Every heartbeat asks, and the records seldom change.
    static readonly ConditionalWeakTable<object, MeshState> Known = [];

    /// <summary>Exists while encryption is on.</summary>
    public static ResourceKey Switch { get; } = JsonRecords.KeyOf(PodEncryption.Option);

    public static MeshState Of(ClusterState state) =>
        !state.Objects.TryGetValue(Record.KindName, out var records) ? Read(state)
        : Known.TryGetValue(records, out var known) ? known
        : Known.GetOrAdd(records, Read(state));

    public static bool Is(ResourceKey key) =>
        key.Kind == Record.KindName
        && (key == Switch || key.Name.StartsWith(WireGuardRecord.Prefix, StringComparison.Ordinal));

    static MeshState Read(ClusterState state)
    {
        var servers = ServerInfo.All(state);
        return new(
            state.Find(Switch) is not null ? EncryptionMode.On
                : servers.Any(server => server.PodEncryption == PodEncryption.WireGuard) ? EncryptionMode.Preparing
                : EncryptionMode.Unspecified,
            servers,
            state
                .Records(WireGuardRecord.Prefix)
                .ToDictionary(
                    record => record.Name[WireGuardRecord.Prefix.Length..],
                    record => JsonSerializer.Deserialize<WireGuardRecord>(record.Data)! // only servers write them
                )
        );
    }
}
