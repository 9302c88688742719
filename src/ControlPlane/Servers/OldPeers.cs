using Grpc.Core;
using Orchestrator.Model.Outcomes;
using Orchestrator.ServerCore;

namespace Orchestrator.ControlPlane.Servers;

/// <summary>Turns away an agent or ingress that is more than one release behind.</summary>
static class OldPeers
{
    /// <summary>It retries within this time.</summary>
    static readonly TimeSpan Retention = TimeSpan.FromMinutes(1);

    /// <summary>Both its own log and <c>orch status</c> get the reason.</summary>
    public static RpcException Refuse(ControlPlaneOptions options, string name, string why)
    {
        options.Outcomes.For(DependencyChecks.OldPeer, name, retention: Retention).Failed(why);
        return new(new Status(StatusCode.FailedPrecondition, why));
    }
}
