using Orchestrator.Model.Meta;
using Orchestrator.Model.Schema;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Storage;

/// <summary>A driver that is registered on a node.</summary>
/// <param name="NodeId">The driver's own name for the node.</param>
/// <param name="MaxVolumes">0 for no limit.</param>
public sealed record NodeDriver(
    string Name,
    string NodeId,
    long MaxVolumes,
    IReadOnlyDictionary<string, string> Topology
);

/// <summary>Reads stored CSINodes. Source: Kubernetes storage.k8s.io/v1.</summary>
public static class CsiNode
{
    public const string StorageName = "CSINode.storage.k8s.io";

    public static ResourceKey KeyOf(string node) => new(StorageName, "", node);

    /// <summary>How many of the driver's volumes the node takes; null if the driver is not registered there.</summary>
    public static long? Limit(ClusterState state, string node, string driver) =>
        state.Find(KeyOf(node)) is { } stored
            ? DriversIn(stored)
                .Where(each => each["name"].Text == driver)
                .Select(each => (long?)(each["allocatable"]["count"].Number ?? long.MaxValue))
                .FirstOrDefault()
            : null;

    public static bool AnyHas(ClusterState state, string driver) =>
        state.All<Resource>(StorageName).SelectMany(DriversIn).Any(each => each["name"].Text == driver);

    static IReadOnlyList<FieldView> DriversIn(Resource stored) => FieldView.Of(stored, "spec")["drivers"].Items;
}
