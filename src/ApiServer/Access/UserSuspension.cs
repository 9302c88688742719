using System.Globalization;
using System.Runtime.CompilerServices;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;

namespace Orchestrator.ApiServer.Access;

/// <summary>
/// A restored cluster can't know who lost access after its backup, so it admits only the users that an administrator
/// has confirmed. The record lists those, a line each.
/// </summary>
public static class UserSuspension
{
    static readonly ConditionalWeakTable<Record, HashSet<string>> Parsed = [];

    public static ResourceKey Key { get; } = new(Record.KindName, "", "suspended-users");

    public static bool Covers(ClusterState state, string user) =>
        state.Find(Key) is Record record && !Confirmed(record).Contains(user);

    /// <summary>Certificates that are issued after the restore have its revisions as their generation.</summary>
    public static long FirstGeneration(ClusterState state) =>
        state.Revision / RestoreEpoch.Revisions * RestoreEpoch.Revisions;

    /// <param name="membership">The certificate's generation, as its subject has it.</param>
    public static bool Covers(ClusterState state, string user, string membership) =>
        Covers(state, user)
        && string.CompareOrdinal(membership, FirstGeneration(state).ToString("x16", CultureInfo.InvariantCulture)) < 0;

    public static string Reason(string user) =>
        $"user {user} is suspended because the cluster was restored; an administrator can run `orch user confirm {user}`";

    /// <summary>Suspends all but this user, also those who were confirmed after an earlier restore.</summary>
    public static Operation Begin(ClusterState state, string administrator) =>
        state.Find(Key) is Record stored
            ? new Update(stored with { Data = administrator })
            : new Create(
                new Record
                {
                    Metadata = new() { Name = Key.Name, Uid = Key.Name },
                    Data = administrator,
                }
            );

    public static Operation Confirm(Record record, IEnumerable<string> users) =>
        new Update(record with { Data = string.Join('\n', Confirmed(record).Union(users)) });

    static HashSet<string> Confirmed(Record record) =>
        Parsed.GetValue(record, static each => [.. each.Data.Split('\n')]);
}
