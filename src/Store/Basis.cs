using System.Net;
using Orchestrator.Model.State;

namespace Orchestrator.Store;

/// <summary>The state that <see cref="ClusterStore.DecideAsync"/> has a decision made on.</summary>
public sealed class Basis(ClusterStore store, ClusterState state)
{
    public ClusterState State => state;

    /// <summary>Whose word it is that the state is current. Null once a majority has confirmed that.</summary>
    internal (IPEndPoint Leader, long Term)? Unconfirmed { get; set; }

    /// <inheritdoc cref="ClusterStore.WriteAsync(Command, CancellationToken)"/>
    public async Task<ApplyResult> WriteAsync(Command command, CancellationToken token = default)
    {
        var result = await store.WriteAsync(command, Unconfirmed, token) ?? throw new TermEndedException();
        Unconfirmed = null;
        return result;
    }
}

/// <summary>Ends a decision whose write can no longer be committed in the term of its basis.</summary>
sealed class TermEndedException() : Exception("the leader has changed; nothing was written");
