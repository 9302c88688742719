using Orchestrator.Reconcile.Nodes;

namespace Orchestrator.NodeAgent.Session;

/// <summary>Lets the daemon warn at start of labels that the servers will reject.</summary>
public static class ProtectedLabels
{
    public static IEnumerable<string> Among(IEnumerable<string> names) => names.Where(NodeLabels.IsProtected);
}
