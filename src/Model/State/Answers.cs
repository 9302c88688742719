using System.Collections.Immutable;

namespace Orchestrator.Model.State;

/// <summary>
/// What the latest requests were answered, so that a request sent again after a lost answer is done once. Old answers make room for new ones.
/// </summary>
/// <remarks>
/// Kept in blocks, of which only the newest is copied for another answer: every write makes a new one of these, and in a tree the nodes between the old and the new
/// were a fifth of all that a follower allocated.
/// </remarks>
public sealed record Answers
{
    /// <summary>How many answers are kept: more than can be in flight while a leader is replaced.</summary>
    public const int Limit = 4096;

    /// <summary>Half of a block is copied for an answer, and all hashes for a block: less of one is more of the other.</summary>
    const int BlockLength = 64;

    public static Answers None { get; } = new();

    ImmutableArray<ImmutableArray<Answer>> Full { get; init; } = []; // oldest first

    /// <summary>Of the requests in all full blocks, short and side by side: every command is looked for among them, and nearly none is there.</summary>
    ImmutableArray<ushort> FullHashes { get; init; } = [];

    ImmutableArray<Answer> Newest { get; init; } = [];

    /// <summary>How many of the oldest block are forgotten.</summary>
    int Forgotten { get; init; }

    public ApplyResult? Of(string requestId)
    {
        foreach (var answer in Newest)
        {
            if (answer.RequestId == requestId) return answer.Result;
        }

        var hash = HashOf(requestId);
        for (int at = Forgotten, ahead; (ahead = FullHashes.AsSpan()[at..].IndexOf(hash)) >= 0; at++)
        {
            at += ahead;
            var answer = Full[at / BlockLength][at % BlockLength];
            if (answer.RequestId == requestId) return answer.Result;
        }

        return null;
    }

    /// <param name="requestId">One that has no answer here.</param>
    internal Answers With(string requestId, ApplyResult result)
    {
        if (Newest.Length == BlockLength) return WithNewBlock().With(requestId, result);
        var count = FullHashes.Length + Newest.Length - Forgotten;
        return this with { Newest = Newest.Add(new Answer(requestId, result)), Forgotten = count < Limit ? Forgotten : Forgotten + 1 };
    }

    /// <summary>The answers from oldest to newest.</summary>
    public IEnumerable<Answer> InOrder() => Full.Add(Newest).SelectMany(static block => block).Skip(Forgotten);

    public static Answers From(IEnumerable<Answer> inOrder) => inOrder.Aggregate(None, (answers, answer) => answers.With(answer.RequestId, answer.Result));

    Answers WithNewBlock()
    {
        var dropped = Forgotten / BlockLength;
        return new Answers
        {
            Full = [.. Full.AsSpan()[dropped..], Newest],
            FullHashes = [.. FullHashes.AsSpan()[(dropped * BlockLength)..], .. ImmutableArray.CreateRange(Newest, static answer => HashOf(answer.RequestId))],
            Forgotten = Forgotten % BlockLength,
        };
    }

    // As this process makes it: it is never written down.
    static ushort HashOf(string requestId) => (ushort)requestId.GetHashCode(StringComparison.Ordinal);
}

public sealed record Answer(string RequestId, ApplyResult Result);
