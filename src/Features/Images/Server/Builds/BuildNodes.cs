using System.Security.Cryptography;
using System.Text;
using Orchestrator.Contracts;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;

namespace Orchestrator.ControlPlane.Builds;

/// <summary>Chooses where to build.</summary>
static class BuildNodes
{
    /// <summary>
    /// The nodes with orun that would take an ordinary pod, best first: the one that built this context last, and then an order
    /// that is fixed for each user (rendezvous hashing), since the cache is the user's.
    /// </summary>
    public static List<string> InOrder(IEnumerable<Node> nodes, BuildStart start) =>
        [
            .. from node in nodes
            where node.IsReady() && !node.Spec.Unschedulable && !node.UsesCri()
            where node.Taints().All(taint => taint.Effect == TaintEffect.PreferNoSchedule)
            orderby node.Name != start.PreferredNode, node.Taints().Any(), Rank(start.User, node.Name)
            select node.Name,
        ];

    static ulong Rank(string user, string node) =>
        BitConverter.ToUInt64(SHA256.HashData(Encoding.UTF8.GetBytes($"{node} {user}")));
}
