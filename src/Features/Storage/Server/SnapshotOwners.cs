using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;

namespace Orchestrator.Volumes;

/// <summary>Selects a namespace's snapshots in the repository that all namespaces of its name share. Pure.</summary>
static class SnapshotOwners
{
    /// <summary>Those that a request may name.</summary>
    /// <param name="anyOwner">Its author may read the data of every namespace.</param>
    public static List<BackupSnapshot> Readable(
        ClusterState state,
        string @namespace,
        IEnumerable<BackupSnapshot> all,
        bool anyOwner
    ) => [.. all.Where(each => anyOwner || Owns(state, @namespace, each))];

    /// <summary>
    /// Those of the readable ones that a restore may take without being told to. A namespace without any of its own
    /// may be the replacement of one in a lost cluster.
    /// </summary>
    public static List<BackupSnapshot> Defaults(ClusterState state, ResourceKey claim, List<BackupSnapshot> readable)
    {
        var ofClaim = readable.FindAll(each => each.Claim == claim.Name);
        var own = SnapshotChoice.IncarnationOf(state);
        return ofClaim.FindAll(each => Owns(state, claim.Namespace, each)) is [_, ..] owned
            ? owned
            : ofClaim.FindAll(each => each.Incarnation != own);
    }

    public static string EarlierNamespace(ResourceKey claim) =>
        $"the snapshots of claim {claim.Name} are of an earlier namespace {claim.Namespace}; "
        + "see `orch volume backups`, and name one with --snapshot";

    // An agent of an earlier release records no owner.
    static bool Owns(ClusterState state, string @namespace, BackupSnapshot snapshot) =>
        DataOwners.Owns(state, @namespace, snapshot.Owner)
        || (
            snapshot.Owner is ""
            && snapshot.Incarnation == SnapshotChoice.IncarnationOf(state)
            && DateTimeOffset.FromUnixTimeSeconds(snapshot.UnixSeconds)
                > state.Find(new(Namespace.KindName, "", @namespace))?.Metadata.CreationTimestamp
        );
}
