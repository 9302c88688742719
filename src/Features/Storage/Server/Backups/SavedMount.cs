using System.Text.Json.Serialization.Metadata;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.ServerCore.Leading;

namespace Orchestrator.Volumes.Backups;

/// <summary>An administrator's request to restore a bind mount.</summary>
/// <param name="Revision">When it was made. A restored cluster does not repeat it.</param>
sealed record MountRestore(string Snapshot, long Bytes, bool Overwrite, long Revision);

/// <summary>A bind mount's latest snapshot, like a <see cref="SavedVolume"/>, and whether its node still has that data. Pure.</summary>
sealed record SavedMount(
    BindMount Mount,
    string Repository,
    string Run,
    string Snapshot,
    long Bytes,
    long ApparentBytes,
    DateTimeOffset Taken
) : IJsonRecord<SavedMount>
{
    static JsonTypeInfo<SavedMount> IJsonRecord<SavedMount>.Json => BackupJson.Default.SavedMount;

    public const string Prefix = "cluster-backup-mount ";

    const string Command = "orch cluster backups restore-mount";

    /// <summary>What the node last reported of the path, which node that was, and when.</summary>
    public string Lineage
    {
        get;
        init => field = value ?? "";
    } = "";

    /// <inheritdoc cref="Lineage"/>
    public string? NodeUid { get; init; }

    /// <inheritdoc cref="Lineage"/>
    public long ConfirmedRevision { get; init; }

    /// <summary>A verification from before this did not include it.</summary>
    public DateTimeOffset? FirstRunStarted { get; init; }

    public MountRestore? Requested { get; init; }

    /// <summary>Of the last attempt to restore it.</summary>
    public string? Failure { get; init; }

    /// <summary>Those at the present target.</summary>
    public static List<SavedMount> All(ClusterState state) =>
        BackupSettings.Of(state) is { } settings
            ? state.ReadAll<SavedMount>(Prefix).FindAll(each => each.Repository == settings.Repository)
            : [];

    /// <summary>
    /// The pods as their agent gets them. It would create a missing host path, and a database would start empty. So each
    /// awaited mount is put first with a type that must exist, which leaves a surviving pod running.
    /// </summary>
    /// <param name="watched">Gets the records whose change ends that.</param>
    public static List<Pod> Guard(ClusterState state, List<Pod> pods, ISet<ResourceKey> watched)
    {
        if (
            !pods.SelectMany(BindMount.Of).Any()
            || All(state).FindAll(each => each.IsAwaited(state)) is not [_, ..] awaited
        )
            return pods;
        watched.UnionWith(awaited.Select(each => JsonRecords.KeyOf(each.Mount.RecordName())));
        return pods.ConvertAll(pod =>
            awaited.FindAll(each => BindMount.Of(pod).Any(each.Mount.Contains)) is [_, ..] own
                ? pod with
                {
                    Spec = pod.Spec with
                    {
                        Volumes = [.. own.Select(each => each.RequiredPath()), .. pod.Spec.Volumes],
                    },
                }
                : pod
        );
    }

    /// <summary>The cluster was restored or the node removed, so a machine of that name may lack the data.</summary>
    public bool IsAwaited(ClusterState state) =>
        Mount.FindNode(state)?.Metadata.Uid != NodeUid || RestoreEpoch.IsBeforeRestore(state, ConfirmedRevision);

    public MountRestore? OpenRequest(ClusterState state) =>
        Requested is { } request && !RestoreEpoch.IsBeforeRestore(state, request.Revision) ? request : null;

    public bool IsDue(ClusterState state) =>
        Mount.ReadyNode(state) is not null && (IsAwaited(state) || OpenRequest(state) is not null);

    public string? Problem(ClusterState state) =>
        Failure is not null
            ? $"{Mount} is not restored: {Failure}; run `{Command}` with --overwrite, or with --skip to keep what is there"
        : Mount.ReadyNode(state) is null && (IsAwaited(state) || OpenRequest(state) is not null)
            ? $"{Mount} is not restored: join a machine of that name, or give it up with `{Command} --skip`"
        : null;

    public SavedMount Confirmed(ClusterState state, string lineage) =>
        this with
        {
            Lineage = lineage,
            NodeUid = Mount.FindNode(state)?.Metadata.Uid,
            ConfirmedRevision = state.Revision,
            Requested = null,
            Failure = null,
        };

    /// <summary>Its snapshots stay in the repository.</summary>
    public Operation Skip(ClusterState state) =>
        Mount.FindNode(state) is null
            ? new Delete(JsonRecords.KeyOf(Mount.RecordName()))
            : state.Put(Mount.RecordName(), Confirmed(state, Lineage));

    public BackupSnapshot ToSnapshot() =>
        new()
        {
            Id = Snapshot,
            Bytes = Bytes,
            ApparentBytes = ApparentBytes,
        };

    Volume RequiredPath() =>
        new()
        {
            Name = $"awaits-restore-of-{Mount.Name()}",
            HostPath = new()
            {
                Path = Mount.Path,
                Type = Lineage == Contracts.Backups.SingleFile.Lineage ? "File" : "Directory",
            },
        };
}
