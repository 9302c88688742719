using Orchestrator.ApiServer.Admission;
using Orchestrator.Contracts.Security;
using Orchestrator.Model.State;
using Orchestrator.ServerCore.Peering;

namespace Orchestrator.ServerCore.Security;

/// <summary>Revokes the certificate of a deleted node, so that it does not come back by itself.</summary>
sealed class NodeMembership(ControlPlaneOptions options) : INodeMembership
{
    public bool IsMember(ClusterState state, string name) =>
        MemberRecord.Of(state, name) is { Removed: null, Purpose: not Purpose.Server };

    public IEnumerable<Operation> Revoke(ClusterState state, string name, DateTimeOffset now) =>
        ServerInfo.All(state).Any(server => server.Name == name)
            ? []
            : MemberRecord.Removal(state, name, now, options.CertificateLife);
}
