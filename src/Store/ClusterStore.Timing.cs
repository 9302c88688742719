using System.Net;
using Orchestrator.Model.Nodes;
using Orchestrator.Store.Raft;

namespace Orchestrator.Store;

/// <summary>What the control plane's failure detection takes from the store.</summary>
public sealed partial class ClusterStore
{
    public ClusterTiming Timing => _options.Timing;

    /// <inheritdoc cref="RaftStateLog.LostLeader"/>
    public (IPEndPoint Member, TimeSpan Silent)? LostLeader => (_log as RaftStateLog)?.LostLeader;
}
