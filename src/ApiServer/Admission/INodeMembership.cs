using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.Admission;

/// <summary>The credentials of machines, which are revoked when their node is deleted.</summary>
public interface INodeMembership
{
    /// <summary>Whether a machine that has no Node object, such as a standalone ingress, is a member.</summary>
    bool IsMember(ClusterState state, string name);

    /// <summary>The operations that revoke a machine's certificate; none for a server, which is removed as such.</summary>
    IEnumerable<Operation> Revoke(ClusterState state, string name, DateTimeOffset now);
}
