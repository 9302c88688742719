using Orchestrator.Contracts;

namespace Orchestrator.ControlPlane.Metrics;

/// <summary>How far the standbys of replicated volumes are. Only the leader knows.</summary>
interface IReplicaReports
{
    IEnumerable<ReplicaMetrics> Report();
}
