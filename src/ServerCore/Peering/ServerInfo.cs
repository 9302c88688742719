using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Nodes;
using Orchestrator.Store;

namespace Orchestrator.ServerCore.Peering;

/// <summary>What a server says of itself in the store: who it is and where it is reached. Whether it votes, the log says.</summary>
/// <param name="Raft">Where it speaks Raft, as address:port: its identity.</param>
/// <param name="Api">Its API, as a URI.</param>
sealed record ServerInfo(string Name, string Raft, string Api, string Version)
{
    const string Prefix = ClusterVersion.RecordPrefix;

    /// <summary>The id of the words that it can read; null for a release that does not say so.</summary>
    public string? Words { get; init; }

    /// <summary>Only a server of release 0.4 reads these. It would turn off each that a peer does not list, RBAC among them.</summary>
    public static IReadOnlyList<string> FeatureNames { get; } =
        ("config-digests kubernetes-api access-control secret-encryption image-registry external-volumes volume-operations restore-across-namespaces volume-inventory cluster-backups "
        + "alerts pod-encryption discord-alerts network-members slow-heartbeats cluster-copies volume-replication deploy mutating-policies").Split(' ');

    /// <inheritdoc cref="FeatureNames"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Features { get; init; }

    [JsonPropertyName(VirtualIp.Field)]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public VirtualIp? Vip { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? PodEncryption { get; init; }

    public ResourceKey Key => new(Record.KindName, "", Prefix + Name);

    public Record ToRecord() => new() { Metadata = new ObjectMeta { Name = Prefix + Name, Uid = Prefix + Name }, Data = JsonSerializer.Serialize(this, ServerJson.Default.ServerInfo) };

    /// <summary>All that have said who they are, sorted by name.</summary>
    public static IReadOnlyList<ServerInfo> All(ClusterState state) =>
    [
        .. state.Records(Prefix)
            .Select(record => JsonSerializer.Deserialize(record.Data, ServerJson.Default.ServerInfo)!), // only ToRecord writes them
    ];

    public static bool Is(ResourceKey key) => key.Kind == Record.KindName && key.Name.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Whether this server is one that votes.</summary>
    public bool Votes(ClusterStore store) => IPEndPoint.TryParse(Raft, out var endpoint) && store.Members.Contains(endpoint);

    /// <summary>What it takes to put this into a state.</summary>
    public Operation? Put(ClusterState state) => state.Find(Key) switch
    {
        null => new Create(ToRecord()),
        Record stored when stored.Data == ToRecord().Data => null,
        var stored => new Update(ToRecord() with { Metadata = stored.Metadata }),
    };
}
