using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Schema;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Values;
using Orchestrator.Reconcile.Nodes;

namespace Orchestrator.Reconcile.Csi;

/// <summary>
/// What a server writes for an agent's report of its drivers and volumes. A node can change only its own CSINode and
/// attachments, and the size of a claim that one of its pods uses.
/// </summary>
public static class NodeStorage
{
    static readonly string[] ResizeConditions = ["Resizing", "FileSystemResizePending", "NodeResizeError"];

    /// <summary>Keeps the node's CSINode and its topology labels as its drivers say.</summary>
    public static IEnumerable<Operation> Drivers(
        ClusterState state,
        Node node,
        IReadOnlyList<NodeDriver> drivers,
        Func<string> newUid
    )
    {
        var stored = state.Find(CsiNode.KeyOf(node.Name));
        if (stored is null && drivers.Count == 0)
            yield break;
        var topology = drivers.SelectMany(each => each.Topology).DistinctBy(each => each.Key).ToDictionary();
        if (
            NodeLabels.Apply(node, topology, isServer: false).Node is var labelled
            && topology.Count > 0
            && !ReferenceEquals(labelled, node)
        )
            yield return new Update(labelled);

        JsonArray list = [.. drivers.OrderBy(each => each.Name, StringComparer.Ordinal).Select(Json)];
        var wanted = new Unstructured("storage.k8s.io/v1", "CSINode")
        {
            Metadata = (stored?.Metadata ?? new() { Name = node.Name, Uid = newUid() }) with
            {
                OwnerReferences = [Owners.ReferenceTo(node) with { Controller = null, BlockOwnerDeletion = null }],
            },
            OtherFields = new() { ["spec"] = Element(new JsonObject { ["drivers"] = list }) },
        };
        if (stored is null)
            yield return new Create(wanted);
        else if (!wanted.SameSpecAs(stored) || !ModelJson.Same(wanted.Metadata, stored.Metadata))
            yield return new Update(wanted);
    }

    /// <summary>Deletes an attachment that its node has let go of, unless a pod has come for it since.</summary>
    public static IEnumerable<Operation> Released(ClusterState state, string node, string name, long revision) =>
        state.Find(new ResourceKey(VolumeAttachment.StorageName, "", name)) is { } stored
        && stored.Metadata.Revision() == revision
        && new VolumeAttachment(stored) is { State: VolumeAttachment.Releasing, IsBeingDeleted: false } attachment
        && attachment.Node == node
            ? [new Expect(stored.Key, revision), new Delete(stored.Key, stored.Metadata.Uid)]
            : [];

    /// <summary>Ends a claim's expansion, or shows why its node can't.</summary>
    /// <param name="error">Empty if the filesystem has grown to <paramref name="bytes"/>.</param>
    public static IEnumerable<Operation> Expanded(
        ClusterState state,
        string node,
        PersistentVolumeClaim claim,
        long bytes,
        string error,
        DateTimeOffset now
    )
    {
        if (
            ExternalStorage.VolumeOf(claim, state.Find) is not { } volume
            || !ExternalStorage.AwaitsNodeExpansion(claim, volume)
            || ExternalStorage.SizeOf(volume.Spec.Capacity).Units != bytes
            || !state.PodsOn(node).Any(pod => pod.Uses(claim))
            || FieldView.Of(claim.Status, "conditions").Items.Any(each => error != "" && each["message"].Text == error)
        )
            return [];

        var fields = (claim.Status.OtherFields ?? []).ToDictionary();
        var conditions =
            fields.Remove("conditions", out var had) && had.ValueKind == JsonValueKind.Array
                ? JsonArray.Create(had) ?? []
                : [];
        conditions.RemoveAll(each =>
            error == "" ? ResizeConditions.Contains($"{each?["type"]}") : $"{each?["type"]}" == "NodeResizeError"
        );
        if (error == "")
            fields.Remove("allocatedResourceStatuses");
        else
            conditions.Add((JsonNode)ResizeError(error, now));
        if (conditions.Count > 0)
            fields["conditions"] = Element(conditions);
        var status = claim.Status with
        {
            Capacity = error == "" ? new Dictionary<string, Quantity>(volume.Spec.Capacity) : claim.Status.Capacity,
            OtherFields = fields.Count == 0 ? null : fields,
        };
        return [new UpdateStatus(claim with { Status = status })];
    }

    static JsonObject ResizeError(string message, DateTimeOffset now) =>
        new JsonObject
        {
            ["type"] = "NodeResizeError",
            ["status"] = "True",
            ["message"] = message,
            ["lastTransitionTime"] = FormattableString.Invariant($"{now.UtcDateTime:s}Z"),
        };

    static JsonNode Json(NodeDriver driver)
    {
        var json = new JsonObject { ["name"] = driver.Name, ["nodeID"] = driver.NodeId };
        if (driver.Topology.Count > 0)
            json["topologyKeys"] = new JsonArray([
                .. driver.Topology.Keys.Order(StringComparer.Ordinal).Select(key => (JsonNode)key),
            ]);
        if (driver.MaxVolumes > 0)
            json["allocatable"] = new JsonObject { ["count"] = Math.Min(driver.MaxVolumes, int.MaxValue) };
        return json;
    }

    static JsonElement Element(JsonNode json) => JsonElement.Parse(json.ToJsonString());
}
