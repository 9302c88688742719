using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Reconcile.Csi;

namespace Orchestrator.Reconcile.Volumes.Inventory;

/// <summary>Placeholders for nodes that joined after a backup, so that they are awaited and removed like any other.</summary>
public static class ExpectedNodes
{
    public static Node Placeholder(string name, string uid, string reason) =>
        (Node)
            new Node
            {
                Metadata = new() { Name = name, Uid = uid },
            }.Annotated((VolumeAnnotations.Expected, reason));

    public static IEnumerable<Operation> Create(
        ClusterState state,
        IEnumerable<string> names,
        string reason,
        Func<string> newUid
    ) =>
        from name in names.Distinct()
        where state.Find<Node>(Node.KindName, "", name) is null
        select new Create(Placeholder(name, newUid(), reason));

    /// <summary>A placeholder gets the taints that a new node would register with. Any other node is returned as it is.</summary>
    public static Node Arrived(Node stored, Node registered) =>
        stored.Annotation(VolumeAnnotations.Expected) is null
            ? stored
            : stored with
            {
                Metadata = stored.Annotated((VolumeAnnotations.Expected, null)).Metadata,
                Spec = stored.Spec with
                {
                    Taints =
                    [
                        .. stored.Spec.Taints.UnionBy(registered.Spec.Taints, taint => (taint.Key, taint.Effect)),
                    ],
                },
            };
}
