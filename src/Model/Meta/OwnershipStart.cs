using Orchestrator.Model.State;

namespace Orchestrator.Model.Meta;

/// <summary>The record that the leader writes once every image has its owner, and what already ran has its grants.</summary>
public static class OwnershipStart
{
    public static ResourceKey Key { get; } = new(Record.KindName, "", "ownership-start");

    /// <summary>False for what an earlier release created, and for everything until then.</summary>
    public static bool Precedes(ClusterState state, Resource resource) =>
        state.Find(Key)?.Metadata.CreationTimestamp <= resource.Metadata.CreationTimestamp;
}
