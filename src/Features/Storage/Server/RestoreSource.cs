using Orchestrator.Contracts;
using Orchestrator.Contracts.Backups;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage.Operations;

namespace Orchestrator.Volumes;

/// <summary>Finds the repository that a VolumeRestore reads.</summary>
static class RestoreSource
{
    /// <exception cref="VolumeOperationException">There is none.</exception>
    public static BackupRepository Of(ClusterState state, VolumeRestore restore, Func<byte[], byte[]>? unseal)
    {
        if (restore.Spec.SourceNamespace is not { } source)
            return BackupRepositories.Of(state, restore.Namespace, restore.Spec.Location, unseal);

        return unseal is not null && BackupRepositories.ClusterBackupAt(state, restore.Spec.Location) is { } settings
            ? settings.Target(unseal).ForVolumes(source)
            : throw new VolumeOperationException($"sourceNamespace needs the location {BackupSettings.Location}");
    }
}
