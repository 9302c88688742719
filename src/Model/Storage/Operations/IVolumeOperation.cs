using Orchestrator.Model.Meta;
using Orchestrator.Model.Schema;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Storage.Operations;

/// <summary>A move, backup or restore of a claim's data. The leader runs it once; deleting it cancels it.</summary>
public interface IVolumeOperation
{
    ObjectMeta Metadata { get; }

    ResourceKey Key { get; }

    VolumeOperationStatus Status { get; }

    ResourceKey ClaimKey();

    Resource With(VolumeOperationStatus status);
}

public static class VolumeOperations
{
    public const string Group = "storage.orchestrator";
    public const string ApiVersion = Group + "/v1";

    public static IReadOnlyList<string> Kinds { get; } =
    [VolumeMove.KindName, VolumeBackup.KindName, VolumeRestore.KindName];

    /// <summary>Those that have not finished, oldest first.</summary>
    public static IEnumerable<IVolumeOperation> Active(ClusterState state) =>
        Kinds
            .SelectMany(state.All<Resource>)
            .Cast<IVolumeOperation>()
            .Where(IsActive)
            .OrderBy(each => each.Metadata.CreationTimestamp)
            .ThenBy(each => each.Key);

    /// <summary>Whether it is a promotion that does not need the claim's present node.</summary>
    public static bool MayLoseWrites(this IVolumeOperation operation) =>
        operation is VolumeMove { Spec.Promote.DataTime: not null };

    public static bool IsActive(this IVolumeOperation operation) =>
        !operation.Status.IsFinished() && operation.Metadata.DeletionTimestamp is null;
}

public sealed record VolumeOperationStatus : Extensible
{
    public VolumeOperationPhase Phase { get; init; }

    /// <summary>What it waits for, or why it failed.</summary>
    public string? Message { get; init; }

    /// <summary>Where the data was.</summary>
    public string? SourceNode { get; init; }

    /// <summary>The target of a move or restore.</summary>
    public string? Node { get; init; }

    public IReadOnlyList<VolumeReplacement> Volumes
    {
        get;
        init => field = value ?? [];
    } = [];

    public long? Bytes { get; init; }

    public long? TotalBytes { get; init; }

    /// <summary>The restic snapshot that was written or read.</summary>
    public string? Snapshot { get; init; }

    /// <summary>How a backup read the volume: reflink, copy or live. For a move: standby, or null for a copy.</summary>
    public string? Method { get; init; }

    /// <summary>Of a promotion that may have lost writes: the standby had all until this time.</summary>
    public DateTimeOffset? DataTime { get; init; }

    /// <summary>What the user should know although it succeeds, such as that another cluster wrote the snapshot.</summary>
    public string? Warning { get; init; }

    /// <summary>How long the pods were paused for a backup, or from their stop until the switch.</summary>
    public long? PauseMilliseconds { get; init; }

    /// <summary>How often it was started. An operation that is interrupted starts again.</summary>
    public int? Attempts { get; init; }

    public DateTimeOffset? StartTime { get; init; }

    public DateTimeOffset? CompletionTime { get; init; }

    public bool IsFinished() => Phase is VolumeOperationPhase.Succeeded or VolumeOperationPhase.Failed;
}

/// <summary>The PersistentVolume that a claim gets in place of its present one.</summary>
public sealed record VolumeReplacement : Extensible
{
    public required string Claim { get; init; }

    /// <summary>Null for a claim that is not bound.</summary>
    public string? From { get; init; }

    public required string To { get; init; }
}

public enum VolumeOperationPhase
{
    Pending,

    /// <summary>Data is copied while the pods run.</summary>
    Copying,

    /// <summary>The claim's pods are stopping, and new ones wait.</summary>
    Stopping,

    /// <summary>The last changes are copied, and the copy is verified.</summary>
    Finalizing,

    /// <summary>The claim has its new volume. The old one is kept until the target node confirms.</summary>
    Switched,
    Succeeded,
    Failed,
}
