using System.Text.Json.Nodes;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Nodes;

/// <summary>An ingress without an agent. With a pod CIDR it is a peer of all nodes, but it runs no pods.</summary>
/// <param name="PodCidr">Null unless it configures its machine's pod network.</param>
/// <param name="IsShared">It uses the pod network of another process on its machine.</param>
public sealed record NetworkMember(string Name, string Address, string? PodCidr, bool IsShared)
{
    /// <summary>One record lists them all, so that two servers can't allocate the same CIDR.</summary>
    public static ResourceKey RecordKey { get; } = new(Record.KindName, "", "network-members");

    public static IReadOnlyList<NetworkMember> All(ClusterState state) =>
        state.Find(RecordKey) is Record record && JsonNode.Parse(record.Data) is JsonArray members
            ? [.. members.OfType<JsonObject>().Select(Parse)]
            : [];

    static NetworkMember Parse(JsonObject json) =>
        new(
            $"{json[nameof(Name)]}",
            $"{json[nameof(Address)]}",
            (string?)json[nameof(PodCidr)],
            (bool?)json[nameof(IsShared)] == true
        );
}
