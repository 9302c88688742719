namespace Orchestrator.NodeAgent.Volumes.External;

/// <summary>Mounts one kind of external volume. The agent may die at any point, so each step can be repeated.</summary>
interface IVolumeMounter
{
    /// <summary>Adds what it takes to undo the mount, which is recorded before that begins. Has no effects.</summary>
    MountRecord Plan(PodVolume volume, MountRecord record);

    Task<MountRecord> MountAsync(PodVolume volume, MountRecord record, CancellationToken cancel);

    /// <param name="isLast">No other record has the same <see cref="MountRecord.Shared"/>.</param>
    Task UnmountAsync(MountRecord record, bool isLast, CancellationToken cancel);
}
