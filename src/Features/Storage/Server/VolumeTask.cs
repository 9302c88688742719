using Microsoft.Extensions.Logging;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Nodes;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Model.State;
using Orchestrator.Store;
using Orchestrator.Volumes.Replication;

namespace Orchestrator.Volumes;

/// <summary>Gives the leader's volume controllers their view of the cluster.</summary>
sealed class VolumeClusters(
    ClusterStore store,
    RequestPipeline pipeline,
    INodeGateway nodes,
    IClusterTrust trust,
    ReplicationStatus replication,
    TimeProvider clock
)
{
    const string Author = "volume controller";

    public VolumeCluster Under(Fence fence) =>
        new(
            () => store.Current,
            (operations, cancel) => pipeline.WriteAsync(Author, fence, operations, cancel),
            (after, concerns, timeout, cancel) => store.ChangeAsync(after, concerns, timeout, clock, cancel),
            nodes,
            clock
        )
        {
            Unseal = trust.Open,
            Replication = replication,
        };
}

sealed class VolumeTask(VolumeClusters clusters, ILogger<VolumeController> log) : ILeaderTask
{
    public Task RunAsync(Fence fence, CancellationToken token) =>
        new VolumeController(clusters.Under(fence), log).RunAsync(token);
}

sealed class ReplicationTask(VolumeClusters clusters) : ILeaderTask
{
    public Task RunAsync(Fence fence, CancellationToken token) =>
        new ReplicationController(clusters.Under(fence)).RunAsync(token);
}
