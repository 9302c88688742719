using System.Reflection;
using DotNext.Diagnostics;
using DotNext.Net.Cluster.Consensus.Raft;

namespace Orchestrator.Store.Raft;

/// <summary>DotNext 6.12.0 has no leadership transfer, so a handover sets two of its private timers.</summary>
static class LibraryTimers
{
    const BindingFlags Private = BindingFlags.NonPublic | BindingFlags.Instance;

    static readonly FieldInfo? LastContact = typeof(RaftCluster<RaftClusterMember>).GetField("lastUpdated", Private),
        Timeout = typeof(RaftCluster<RaftClusterMember>).GetField("electionTimeout", Private);

    /// <summary>If false, a handover takes an election timeout.</summary>
    public static bool AreAvailable => LastContact?.FieldType == typeof(Timestamp) && Timeout?.FieldType == typeof(int);

    /// <summary>Lets this member vote although it has just heard from a leader, or been one.</summary>
    public static void ForgetLeader(RaftCluster cluster)
    {
        if (AreAvailable)
            LastContact?.SetValue(cluster, default(Timestamp));
    }

    /// <summary>Ends a follower's election timeout now. The timer reads the field only when the state is entered.</summary>
    public static async Task ExpireAsync(RaftCluster cluster, TimeSpan usual, CancellationToken token)
    {
        if (!AreAvailable || !await cluster.EnableStandbyModeAsync(token))
            return;
        Timeout?.SetValue(cluster, 1);
        try
        {
            await cluster.RevertToNormalModeAsync(token);
        }
        finally
        {
            Timeout?.SetValue(cluster, (int)usual.TotalMilliseconds);
        }
    }
}
