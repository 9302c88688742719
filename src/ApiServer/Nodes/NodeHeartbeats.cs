using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.Nodes;

/// <summary>
/// A kubelet's two heartbeats, derived from the Ready condition: the node monitor makes that Unknown within seconds of
/// an agent's last heartbeat. Nodes without an agent are left to whatever registered them.
/// </summary>
static class NodeHeartbeats
{
    public const string LeaseNamespace = "kube-node-lease";

    // The kubelet's defaults.
    public static readonly TimeSpan RenewInterval = TimeSpan.FromSeconds(10);
    static readonly TimeSpan StatusInterval = TimeSpan.FromMinutes(5);
    const int LeaseSeconds = 40;

    /// <summary>The <c>lastHeartbeatTime</c> of an agent's node; null for any other object.</summary>
    public static DateTimeOffset? StatusTime(Resource resource, DateTimeOffset now) =>
        resource is Node node ? LastHeard(node, now.AddTicks(-(now.UtcTicks % StatusInterval.Ticks))) : null;

    public static void AddStatusTime(JsonObject node, DateTimeOffset time)
    {
        foreach (var condition in node["status"].ObjectsIn("conditions"))
        {
            if (
                condition.StringIn("type")
                is NodeConditions.Ready
                    or NodeConditions.MemoryPressure
                    or NodeConditions.DiskPressure
                    or NodeConditions.PidPressure
            )
                condition["lastHeartbeatTime"] = $"{time.UtcDateTime:s}Z";
        }
    }

    /// <summary>Empty until one Lease is due. Then all are renewed together, so that they share a log entry.</summary>
    public static List<Operation> Renewals(ClusterState state, DateTimeOffset now, Func<string> newUid)
    {
        if (state.Find<Namespace>(Namespace.KindName, "", LeaseNamespace)?.IsBeingDeleted() != false)
            return [];
        var leases = (
            from node in state.All<Node>(Node.KindName)
            let heard = LastHeard(node, now)
            where heard is not null && node.Metadata.DeletionTimestamp is null
            let lease = state.Find<Unstructured>(TransientKinds.Lease, LeaseNamespace, node.Name)
            select (node, lease, Heard: heard.Value, Lag: (heard.Value - RenewTime(lease)).Duration())
        ).ToList();
        return leases.Exists(each => each.Lag >= RenewInterval)
            ?
            [
                .. leases
                    .Where(each => each.Lag >= TimeSpan.FromSeconds(1))
                    .Select(each => Renew(each.node, each.lease, each.Heard, newUid)),
            ]
            : [];
    }

    static DateTimeOffset? LastHeard(Node node, DateTimeOffset now) =>
        node.Status.SessionEpoch == 0 || node.Status.Conditions.Find(NodeConditions.Ready) is not { } ready ? null
        : ready.Status == ConditionStatus.Unknown || ready.LastTransitionTime > now ? ready.LastTransitionTime
        : now;

    static DateTimeOffset RenewTime(Unstructured? lease) =>
        lease?.Field("spec") is { ValueKind: JsonValueKind.Object } spec
        && spec.TryGetProperty("renewTime", out var text)
        && DateTimeOffset.TryParse(text.ToString(), CultureInfo.InvariantCulture, out var time)
            ? time
            : DateTimeOffset.MinValue;

    static Operation Renew(Node node, Unstructured? live, DateTimeOffset time, Func<string> newUid)
    {
        var spec = new JsonObject
        {
            ["holderIdentity"] = node.Name,
            ["leaseDurationSeconds"] = LeaseSeconds,
            ["renewTime"] = time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.ffffff'Z'", CultureInfo.InvariantCulture),
        };
        var metadata = live?.Metadata
            ?? new()
            {
                Name = node.Name,
                Namespace = LeaseNamespace,
                Uid = newUid(),
            };
        var lease = new Unstructured("coordination.k8s.io/v1", "Lease")
        {
            Metadata = metadata with
            {
                OwnerReferences =
                [
                    new()
                    {
                        ApiVersion = node.ApiVersion,
                        Kind = node.Kind,
                        Name = node.Name,
                        Uid = node.Metadata.Uid ?? "",
                    },
                ],
            },
            OtherFields = new() { ["spec"] = JsonElement.Parse(spec.ToJsonString()) },
        };
        return live is null ? new Create(lease) : new Update(lease);
    }
}
