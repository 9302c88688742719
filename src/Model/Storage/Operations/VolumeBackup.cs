using Orchestrator.Model.Meta;
using Orchestrator.Model.Schema;

namespace Orchestrator.Model.Storage.Operations;

/// <summary>One backup of a claim. Deleting the object leaves its snapshot in the repository.</summary>
public sealed record VolumeBackup()
    : Resource<VolumeBackupSpec, VolumeOperationStatus>(VolumeOperations.ApiVersion, KindName),
        IVolumeOperation
{
    public const string KindName = "VolumeBackup";

    public ResourceKey ClaimKey() => new(PersistentVolumeClaim.KindName, Namespace, Spec.ClaimName);

    public Resource With(VolumeOperationStatus status) => this with { Status = status };
}

public sealed record VolumeBackupSpec : Extensible
{
    public const int DefaultMaxPauseSeconds = 10;

    [Immutable]
    public string ClaimName
    {
        get;
        init => field = value ?? "";
    } = "";

    /// <summary>Null for <see cref="BackupLocation.DefaultName"/>.</summary>
    [Immutable]
    public string? Location { get; init; }

    [Immutable]
    public BackupHooks? Hooks { get; init; }

    /// <summary>The pods are resumed after this long, and the backup fails.</summary>
    [Immutable]
    public int? MaxPauseSeconds { get; init; }
}

/// <summary>Commands that run in one pod of the claim, around the instant of a backup.</summary>
public sealed record BackupHooks : Extensible
{
    public const int DefaultTimeoutSeconds = 30;

    /// <summary>Null for the first container that mounts the claim.</summary>
    public string? Container { get; init; }

    public IReadOnlyList<string> Pre
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Also runs if the first hook or the copy failed.</summary>
    public IReadOnlyList<string> Post
    {
        get;
        init => field = value ?? [];
    } = [];

    public int? TimeoutSeconds { get; init; }
}
