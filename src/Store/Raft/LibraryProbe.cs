using System.Runtime.CompilerServices;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;
using Microsoft.Extensions.Logging;

namespace Orchestrator.Store.Raft;

/// <summary>Checks at start what the store assumes of DotNext's internals.</summary>
static partial class LibraryProbe
{
    /// <summary>What <see cref="PersistentState"/> may inherit: these need nothing that the base constructor sets.</summary>
    static readonly string[] SafeToInherit =
    [
        "get_ConfigurationStorage",
        "set_ConfigurationStorage",
        "get_IsLogEntryLengthAlwaysPresented",
    ];

    /// <exception cref="NotSupportedException">The library has changed in a way that has no safe fallback.</exception>
    public static void Run(ILogger log)
    {
        // Native AOT has no complete interface maps, so this holds in the tests, which run the same pinned library on the JIT.
        if (RuntimeFeature.IsDynamicCodeSupported && UnsafelyInherited() is [_, ..] members)
        {
            throw new NotSupportedException(
                $"This version of DotNext.Net.Cluster is not supported: {string.Join(", ", members)} would run on a "
                    + "WriteAheadLog that was never constructed. Build with the version in Directory.Packages.props."
            );
        }

        if (!WaitingRounds.IsAvailable)
            LogNoQueue(log);
        if (!LibraryTimers.AreAvailable)
            LogNoTimers(log);
    }

    static List<string> UnsafelyInherited() =>
        [
            .. from contract in typeof(IPersistentState).GetInterfaces().Append(typeof(IPersistentState))
            let map = typeof(PersistentState).GetInterfaceMap(contract)
            from pair in map.InterfaceMethods.Zip(map.TargetMethods)
            where pair.Second.DeclaringType == typeof(WriteAheadLog) && !SafeToInherit.Contains(pair.First.Name)
            select $"{contract.Name}.{pair.First.Name}",
        ];

    [LoggerMessage(
        2004,
        LogLevel.Warning,
        "The private member ReplicationProcess.reader of DotNext is missing, so every replication round is sent: "
            + "a slow follower may fall behind, and the leader may step down when another follower fails"
    )]
    private static partial void LogNoQueue(ILogger log);

    [LoggerMessage(
        2005,
        LogLevel.Warning,
        "The private members for elections of DotNext are missing, so a leader's planned stop costs an election timeout"
    )]
    private static partial void LogNoTimers(ILogger log);
}
