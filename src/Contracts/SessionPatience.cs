using Orchestrator.Model.Nodes;
using Orchestrator.Model.Values;

namespace Orchestrator.Contracts;

/// <summary>
/// How long an agent lets a server say nothing, and how long it waits before it tries the next. At first so little that the lease lasts for another one. But when one server after
/// the other is too slow, the cluster is as a whole, and each new session makes it slower: so it is twice as long with every try, until a session has stood for a while.
/// </summary>
public sealed class SessionPatience
{
    /// <summary>Answered beats after which a session has stood.</summary>
    const int Steady = 10;

    /// <summary>What it takes to open a session across the internet, or to send a lost segment twice.</summary>
    const int RoundTrips = 10;

    /// <summary>So many nodes can all come at once.</summary>
    const int Few = 100;

    /// <summary>What servers take for the handshake and the hello of each further one.</summary>
    static readonly TimeSpan EachNode = TimeSpan.FromMilliseconds(5);

    static readonly TimeSpan Most = ClusterTiming.MaxSessionSilence;

    // A dead server and the pause after it must cost less than a lease, or a living node is lost with the server it happened to try.
    static readonly TimeSpan FirstPause = ClusterTiming.Reconnect, LongestPause = ClusterTiming.NodeHeartbeat;

    TimeSpan _roundTrip;
    TimeSpan _pause = FirstPause;
    int _silences, _answered;

    // The agents of a lost server come to the others spread over this time, and those that are there stay as much longer: else all would leave their busy servers, too.
    TimeSpan _spread;

    /// <summary>From one beat to the next.</summary>
    public static TimeSpan BeatEvery { get; } = ClusterTiming.NodeHeartbeat;

    /// <summary>Null before the first welcome.</summary>
    public ClusterTiming? Timing { get; private set; }

    /// <summary>For the welcome, and for each word after it.</summary>
    public TimeSpan Silence => _spread + (_roundTrip * RoundTrips) + (Timing?.SessionSilence is { } least ? TimeSpan.FromSeconds(Math.Max(least.TotalSeconds, Math.Min(Most.TotalSeconds, Math.ScaleB(least.TotalSeconds, _silences - 1)))) : Most);

    /// <summary>Takes whatever a server has said.</summary>
    public void Heard(ServerMessage message)
    {
        if (message.Welcome is { } welcome) (Timing, _answered, _pause) = (ClusterTiming.OfLease(welcome.LeaseSeconds), 0, FirstPause);
        if (message.Peers is { } peers) _spread = EachNode * Math.Max(0, peers.Nodes.Count - Few);
        if (message.Beat is { } beat) _roundTrip = TimeSpan.FromMilliseconds(beat.RoundTripMilliseconds);
        if (message.Beat is not null && ++_answered == Steady) _silences = 0;
    }

    /// <summary>A server was left for its silence.</summary>
    public void RanOut() => _silences++;

    /// <summary>How long to wait before the next try.</summary>
    /// <param name="chance">From 0 to 1: this agent's place among all that come.</param>
    public TimeSpan NextPause(double chance)
    {
        var pause = _pause;
        _pause = Backoff.Next(_pause, LongestPause);
        return pause + (_spread * chance);
    }
}
