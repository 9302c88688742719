namespace Orchestrator.Contracts;

/// <summary>
/// How long an agent lets a server say nothing before it tries the next. At first so little that the lease lasts for another one. But when one server after the other is too
/// slow, the cluster is as a whole, and each new session makes it slower: so it is twice as long with every try, until a session has stood for a while.
/// </summary>
public sealed class SessionPatience
{
    /// <summary>Answered beats after which a session has stood.</summary>
    const int Steady = 10;

    static readonly TimeSpan Most = TimeSpan.FromSeconds(10);

    TimeSpan? _least;
    int _silences, _answered;

    /// <summary>From one beat to the next.</summary>
    public static TimeSpan BeatEvery { get; } = TimeSpan.FromSeconds(1);

    /// <summary>For the welcome, and for each word after it.</summary>
    public TimeSpan Silence => _least is { } least ? TimeSpan.FromSeconds(Math.Max(least.TotalSeconds, Math.Min(Most.TotalSeconds, Math.ScaleB(least.TotalSeconds, _silences - 1)))) : Most;

    /// <summary>Takes whatever a server has said.</summary>
    public void Heard(ServerMessage message)
    {
        if (message.Welcome is { } welcome) (_least, _answered) = (TimeSpan.FromSeconds(Math.Max(welcome.LeaseSeconds / 2, BeatEvery.TotalSeconds * 1.5)), 0);
        if (message.Beat is not null && ++_answered == Steady) _silences = 0;
    }

    /// <summary>A server was left for its silence.</summary>
    public void RanOut() => _silences++;
}
