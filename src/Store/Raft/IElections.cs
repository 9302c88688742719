using System.Net;

namespace Orchestrator.Store.Raft;

/// <summary>The part that the transport plays in elections, because DotNext has no hooks for them.</summary>
interface IElections
{
    Campaign Campaign { get; }

    /// <summary>Whether the member is known to be down, and an election can do without it.</summary>
    bool CanSkip(EndPoint member);

    /// <summary>This member would vote for another one, and says so.</summary>
    void PreVoteGranted();

    /// <summary>The leader has resigned, and says so.</summary>
    void LeaderResigned();
}
