using System.Net;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.ServerCore.Leading;

namespace Orchestrator.ServerCore.Peering;

/// <summary>The stored part of a <see cref="WireGuardReport"/>.</summary>
/// <param name="StandbyKeys">Separated by spaces.</param>
sealed record WireGuardRecord(string Key, string NextKey, bool BehindNat, int LinkMtu, string StandbyKeys, bool Ready)
    : IJsonRecord<WireGuardRecord>
{
    static JsonTypeInfo<WireGuardRecord> IJsonRecord<WireGuardRecord>.Json => ServerJson.Default.WireGuardRecord;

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

    /// <summary>Exists once machines have met on the internet. It then stands in for the servers' option, if none has one.</summary>
    public static ResourceKey Exposed { get; } = JsonRecords.KeyOf($"{PodEncryption.Option}-default");

    public static MeshState Of(ClusterState state) =>
        !state.Objects.TryGetValue(Record.KindName, out var records) ? Read(state)
        : Known.TryGetValue(records, out var known) ? known
        : Known.GetOrAdd(records, Read(state));

    public static bool Is(ResourceKey key) =>
        key.Kind == Record.KindName
        && (key == Switch || key == Exposed || key.Name.StartsWith(WireGuardRecord.Prefix, StringComparison.Ordinal));

    /// <summary>Whether a machine that joins from this address turns encryption on.</summary>
    public static bool IsExposedBy(ClusterState state, string address) =>
        ClusterVersion.IsCurrent(state)
        && Of(state) is { Mode: EncryptionMode.Unspecified, Servers: var servers }
        && servers.All(server => server.PodEncryption is null)
        && servers
            .Select(server => server.Raft)
            .Append(address)
            .Any(each => IPEndPoint.TryParse(each, out var endpoint) && PublicAddresses.Contains(endpoint.Address));

    public static bool IsDefault(ClusterState state, IReadOnlyList<ServerInfo> servers) =>
        state.Find(Exposed) is not null && servers.All(server => server.PodEncryption is null);

    static MeshState Read(ClusterState state)
    {
        var servers = ServerInfo.All(state);
        return new(
            state.Find(Switch) is not null ? EncryptionMode.On
                : servers.Any(server => server.PodEncryption == PodEncryption.WireGuard) || IsDefault(state, servers)
                    ? EncryptionMode.Preparing
                : EncryptionMode.Unspecified,
            servers,
            state
                .Records(WireGuardRecord.Prefix)
                .ToDictionary(
                    record => record.Name[WireGuardRecord.Prefix.Length..],
                    record => JsonSerializer.Deserialize(record.Data, ServerJson.Default.WireGuardRecord)! // only servers write them
                )
        );
    }
}
