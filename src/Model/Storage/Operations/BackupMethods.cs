namespace Orchestrator.Model.Storage.Operations;

/// <summary>What restic reads during a backup. An annotation of the claim chooses, for all its backups.</summary>
public static class BackupMethods
{
    public const string Annotation = VolumeOperations.Group + "/backup-method";

    /// <summary>The node chooses between <see cref="Reflink"/> and <see cref="Copy"/>.</summary>
    public const string Auto = "auto";

    /// <summary>A copy that shares its blocks with the volume.</summary>
    public const string Reflink = "reflink";

    /// <summary>A full copy on the node's disk.</summary>
    public const string Copy = "copy";

    /// <summary>The volume itself while it changes, so the backup is not of one instant.</summary>
    public const string Live = "live";

    public const string Invalid = $"its annotation {Annotation} must be {Auto}, {Copy} or {Live}";

    public const string LiveAdvice =
        $"annotate the claim with {Annotation}={Live} for backups that need no copy or pause but are not of one instant";

    /// <summary>Null if the annotation is invalid.</summary>
    public static string? Of(PersistentVolumeClaim claim) =>
        claim.Metadata.Annotations.GetValueOrDefault(Annotation, Auto) is (Auto or Copy or Live) and var method
            ? method
            : null;
}
