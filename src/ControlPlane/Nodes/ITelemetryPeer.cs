using Grpc.Core;
using Orchestrator.Contracts;

namespace Orchestrator.ControlPlane.Nodes;

/// <summary>Serves the calls by which servers share past metrics and incidents.</summary>
interface ITelemetryPeer
{
    MinuteReport Minute(int minute);

    Task SendAsync(MetricsSyncRequest request, IServerStreamWriter<MetricsBatch> stream, CancellationToken token);

    Task SendAsync(IncidentSyncRequest request, IServerStreamWriter<IncidentBatch> stream, CancellationToken token);

    Task StoreAsync(IncidentBatch batch);
}
