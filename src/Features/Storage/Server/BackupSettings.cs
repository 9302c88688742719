using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Serialization.Metadata;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.ServerCore.Leading;

namespace Orchestrator.Volumes;

/// <summary>The schedule of whole-cluster backups. It is a record, so no role can read it and no rollback undoes it.</summary>
/// <param name="SealedTarget">With the recovery key and the S3 credentials, under the key that only servers have.</param>
/// <param name="Repository">The id of the state's repository.</param>
sealed record BackupSettings(
    string Root,
    byte[] SealedTarget,
    string Repository,
    string Schedule,
    IReadOnlyDictionary<string, int> Keep,
    int MaxPauseSeconds = VolumeBackupSpec.DefaultMaxPauseSeconds
) : IJsonRecord<BackupSettings>
{
    static JsonTypeInfo<BackupSettings> IJsonRecord<BackupSettings>.Json => BackupJson.Default.BackupSettings;

    public const string Name = "cluster-backup";

    /// <summary>The location under which a namespace lists and restores its own volumes of these backups.</summary>
    public const string Location = "cluster-backup";

    /// <summary>On the VolumeBackups of a run.</summary>
    public const string RunAnnotation = VolumeOperations.Group + "/backup-run";

    public int VerifyDays { get; init; }

    public int MaxPauseSeconds { get; init; } = MaxPauseSeconds;

    public bool Suspended { get; init; }

    /// <summary>It is suspended only because the cluster is a copy.</summary>
    public bool ResumesOnActivation { get; init; }

    /// <summary>Bind mounts at or below these are left out.</summary>
    public IReadOnlyList<string> ExcludedPaths
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>When it was scheduled or restored.</summary>
    public DateTimeOffset Since { get; init; }

    /// <summary>Random, and new after a restore.</summary>
    public string Id
    {
        get;
        init => field = value ?? NewId();
    } = NewId();

    /// <summary>The revisions of the last requests for a backup, and for a verified one.</summary>
    public long Requested { get; init; }

    /// <inheritdoc cref="Requested"/>
    public long VerifyRequested { get; init; }

    public static BackupSettings? Of(ClusterState state) => state.Read<BackupSettings>(Name);

    public static string NewId() => RandomNumberGenerator.GetHexString(8, lowercase: true);

    /// <summary>Users can't choose a uid, so it proves that the leader created the VolumeBackup.</summary>
    public static string UidOf(string run, ResourceKey claim) =>
        $"{new Guid(SHA256.HashData(Encoding.UTF8.GetBytes($"{run}/{claim.Namespace}/{claim.Name}")).AsSpan(0, 16))}";

    /// <summary>Null for any backup that is not part of a whole-cluster backup.</summary>
    public static string? RunOf(VolumeBackup backup) =>
        backup.Metadata.Annotations.GetValueOrDefault(RunAnnotation) is { } run
        && backup.Metadata.Uid == UidOf(run, backup.ClaimKey())
            ? run
            : null;

    /// <summary>Retention removes only snapshots of its own series, and every kind of restore starts another.</summary>
    public string Series(ClusterState state) => $"cluster-{Id}.{state.Revision / Store.OfflineStore.RevisionBump}";

    /// <exception cref="VolumeOperationException">The cluster has another key since.</exception>
    public BackupRepository Target(Func<byte[], byte[]> unseal)
    {
        try
        {
            return BackupRepository.Parser.ParseFrom(unseal(SealedTarget));
        }
        catch (CryptographicException)
        {
            throw new VolumeOperationException(
                "the cluster was restored with a new CA, and lacks the recovery key; run `orch cluster backups schedule` again"
            );
        }
    }
}
