using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Threading.Channels;
using DotNext.Net.Cluster.Consensus.Raft;

namespace Orchestrator.Store.Raft;

/// <summary>
/// The rounds of replication that wait for one follower. The library sends them one by one, also those that a majority has ended long ago: the slower of two followers
/// falls ever further behind and counts as absent, and the leader steps down when the quicker one fails. Here only the newest is sent, with all that the follower lacks.
/// </summary>
static class WaitingRounds
{
    /// <summary>More than begin while one request takes all the time it may. A follower for which so many wait counts as absent.</summary>
    public const int Most = 4096;

    /// <summary>The answer to a round that is not sent: the library goes on from where the follower is, and counts it towards no commit.</summary>
    public static Result<ReplicationStatus> PassedOver { get; } = new() { Term = 0, Value = new ReplicationStatus { LastIndex = 0, Result = HeartbeatResult.Replicated } };

    const string Process = "DotNext.Net.Cluster.Consensus.Raft.ReplicationUtils.ReplicationProcess`1";

    const string Kept = "The dependencies of QueueOf keep these members.";

    /// <summary>False if the library's queue can't be read. Then no round is skipped, which is the library's own behaviour.</summary>
    public static bool IsAvailable { get; } = Type.GetType($"{Process}, DotNext.Net.Cluster") is { } process && QueueOf(process).Count is not null;

    /// <summary>Whether another round waits behind the one that is about to be sent. That one is over then, since a leader begins the next only when it is.</summary>
    /// <param name="sender">The library's process of replication to one follower.</param>
    public static bool AnyFor(object sender) => QueueOf(sender.GetType()) is ({ } rounds, { } count) && count.GetValue(rounds.GetValue(sender)) is > 0;

    [DynamicDependency(DynamicallyAccessedMemberTypes.NonPublicFields, Process, "DotNext.Net.Cluster")]
    [DynamicDependency(DynamicallyAccessedMemberTypes.PublicProperties, typeof(ChannelReader<>))]
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Kept)]
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Kept)]
    static (FieldInfo? Rounds, PropertyInfo? Count) QueueOf(Type process)
    {
        var rounds = process.GetField("reader", BindingFlags.NonPublic | BindingFlags.Instance); // of 6.12.0, which is pinned: a channel of an internal type
        return (rounds, rounds?.FieldType.GetProperty(nameof(ChannelReader<>.Count)));
    }
}
