using System.Diagnostics;
using System.Net;

namespace Orchestrator.Store.Raft;

/// <summary>When the previous leader fell silent, so that an election adds nothing to the lease of its node.</summary>
public sealed partial class RaftStateLog
{
    volatile Followed? _followed;

    /// <summary>The leader that this member followed last and lost, and for how long that has been silent.</summary>
    internal (IPEndPoint Member, TimeSpan Silent)? LostLeader =>
        _followed is { LostAt: { } at } lost
            ? (lost.Member, Stopwatch.GetElapsedTime(at) + _options.ElectionTimeoutLower)
            : null;

    void NoteLeader(IPEndPoint? leader)
    {
        if (leader is not null && !leader.Equals(Self))
            _followed = new(leader, Term);
        else if (leader is null && _followed?.Term < Interlocked.Read(ref _ledTerm))
            _followed = null; // this member has led since
        else if (_followed is { LostAt: null } followed)
            _followed = followed with { LostAt = Stopwatch.GetTimestamp() };
    }

    sealed record Followed(IPEndPoint Member, long Term, long? LostAt = null);
}
