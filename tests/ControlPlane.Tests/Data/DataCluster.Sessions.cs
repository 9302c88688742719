using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.ControlPlane.Nodes;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Reconcile.Volumes.Inventory;
using Orchestrator.ServerCore.Security;

namespace Orchestrator.ControlPlane.Tests.Data;

/// <summary>Nodes that join and rejoin, and states that are restored or rewound.</summary>
sealed partial class DataCluster
{
    readonly byte[] _key = ClusterKey.New();
    readonly Node _registration;

    public Watermarks NewWatermarks() =>
        new(plain => ClusterKey.Seal(_key, plain), proof => ClusterKey.Open(_key, proof), NullLogger.Instance);

    public DataNode Join()
    {
        var name = $"n{Nodes.Count + 1}";
        Nodes.Add(new(name, $"{_root}/{name}", this, TimeSpan.FromDays(1)));
        Rejoin(Nodes[^1]);
        Settle();
        return Nodes[^1];
    }

    public void Rejoin(DataNode node)
    {
        if (node.IsUp)
            return;
        node.IsUp = true;
        node.Guard.Ledger.Rescan();
        _cluster.Revive(node.Name);
        Commit(NewWatermarks().Rewind(State, node.Name, node.Watermark, GetUtcNow(), _ids.Uid));
        OpenSession(node);
        // A rewind ends all earlier sessions.
        Nodes.FindAll(each => each.IsUp && RestoreEpoch.AwaitedNodes(State).Contains(each.Name)).ForEach(OpenSession);
    }

    void OpenSession(DataNode node)
    {
        var registered = _registration with
        {
            Metadata = new() { Name = node.Name, Uid = $"node-{node.Name}" },
        };
        Commit([
            new OpenSession(registered),
            .. ReportOf(node),
            .. Watermarks.Expect(State, node.Name, node.Watermark, _ids.Uid),
        ]);
        SendWatermark(node);
    }

    /// <summary>All nodes are away afterwards.</summary>
    /// <param name="expected">The values of --expect-node.</param>
    public void Restore(ClusterState backup, params IEnumerable<string> expected)
    {
        Nodes.ForEach(Kill);
        _cluster.Restore(backup);
        Commit([.. ExpectedNodes.Create(State, expected, "the operator named it", _ids.Uid)]);
    }

    /// <summary>Reverts the server's disk. All nodes are away afterwards.</summary>
    public void Rewind(ClusterState snapshot)
    {
        Nodes.ForEach(Kill);
        _cluster.Restore(snapshot, jump: 0);
    }

    void SendWatermark(DataNode node) => node.Watermark = NewWatermarks().OnHeartbeat(State, node.Name, GetUtcNow());
}
