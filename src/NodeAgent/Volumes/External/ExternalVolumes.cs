using Orchestrator.Contracts;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Storage;
using Orchestrator.NodeAgent.Contents;
using Orchestrator.NodeAgent.Uplink;
using Orchestrator.NodeAgent.Volumes.Csi;
using Orchestrator.Oci;

namespace Orchestrator.NodeAgent.Volumes.External;

/// <summary>
/// Mounts a pod's external volumes before it is set up, and unmounts them when its containers are gone. Nothing else
/// unmounts one: neither a restart of the agent, nor the loss of the control plane, nor what that says of a volume.
/// </summary>
sealed class ExternalVolumes(
    MountRecords records,
    ContentStore contents,
    NodeLease lease,
    KubeletDirectory kubelet,
    CsiMounter csi,
    NfsMounter nfs,
    DeviceMounter devices
)
{
    /// <summary>Orders a new use of an attachment and the promise not to use it.</summary>
    readonly Lock _attachments = new();

    readonly KeyedLock<string> _turns = new();

    public MountRecords Records => records;

    /// <exception cref="IOException">A volume is not attached yet, or can't be mounted.</exception>
    public async Task MountAsync(Pod pod, CancellationToken cancel)
    {
        kubelet.PrepareFor(pod);
        foreach (var volume in PodVolume.Of(pod, contents))
        {
            if (
                records.Find(volume.PodUid, volume.Names[0]) is not { IsReady: true, IsMountPoint: true } known
                || IsLost(known)
            )
                await NamingAsync(volume.Names[0], () => MountAsync(volume, cancel));
        }
    }

    /// <summary>
    /// Before each container: its volumes may have been unmounted behind the agent's back, and it would write to the
    /// node's disk instead.
    /// </summary>
    public async Task RemountAsync(Pod pod, CancellationToken cancel)
    {
        foreach (var lost in records.Of(pod.Metadata.Uid).Where(record => !record.IsReady || IsLost(record)))
        {
            await NamingAsync(lost.Names[0], () =>
                MountAsync(
                    PodVolume.Of(pod, contents).FirstOrDefault(volume => volume.Names[0] == lost.Names[0])
                        ?? throw new IOException("it is no longer mounted, and its PersistentVolume is gone"),
                    cancel
                )
            );
        }
    }

    /// <exception cref="IOException">A volume is still mounted; its record stays.</exception>
    public async Task UnmountAsync(string uid, CancellationToken cancel)
    {
        foreach (var record in records.Of(uid))
            await NamingAsync(record.Names[0], () => UnmountAsync(record, () => true, cancel));
    }

    /// <param name="isDue">Asked once nothing else is being done with the volume.</param>
    public async Task UnmountAsync(MountRecord record, Func<bool> isDue, CancellationToken cancel)
    {
        using var turn = await _turns.AcquireAsync(record.Shared, cancel);
        if (records.Find(record.PodUid, record.Names[0]) is null || !isDue())
            return;
        var isLast = !records.All.Any(other => other.Shared == record.Shared && other.Id != record.Id);
        await MounterOf(record.Kind).UnmountAsync(record, isLast, cancel);
        records.Delete(record);
    }

    /// <summary>Runs a call on a mounted volume. A driver gets one at a time for each, as the specification asks.</summary>
    /// <returns>False if it has been unmounted meanwhile.</returns>
    public async Task<bool> WhileMountedAsync(MountRecord record, Func<Task> call, CancellationToken cancel)
    {
        using var turn = await _turns.AcquireAsync(record.Shared, cancel);
        if (records.Find(record.PodUid, record.Names[0]) is not { IsReady: true })
            return false;
        await call();
        return true;
    }

    /// <summary>Whether the pod has claims, and other nodes can take over all of them.</summary>
    public bool CanMove(Pod pod) =>
        pod.Spec.Volumes.Where(volume => volume.PersistentVolumeClaim is not null).ToList() is [_, ..] claimed
        && claimed.TrueForAll(volume => records.Find(pod.Metadata.Uid, volume.Name)?.CanMove == true);

    /// <summary>The attachments that the control plane asks to have back, and that nothing here uses.</summary>
    public IReadOnlyList<ReleasedAttachment> Released(string node)
    {
        lock (_attachments)
            return
            [
                .. from attachment in Attachments()
                where
                    attachment is { State: VolumeAttachment.Releasing, IsBeingDeleted: false }
                    && attachment.Node == node
                where records.Unreadable.Count == 0 && !records.All.Any(record => record.Volume == attachment.Volume)
                select new ReleasedAttachment
                {
                    Name = attachment.Stored.Name,
                    Revision = attachment.Stored.Metadata.Revision(),
                },
            ];
    }

    async Task MountAsync(PodVolume volume, CancellationToken cancel)
    {
        var kind = volume.Source switch
        {
            CsiSource => MountKind.Csi,
            NfsSource => MountKind.Nfs,
            _ => MountKind.Device,
        };
        var record = records.Find(volume.PodUid, volume.Names[0]) ?? MounterOf(kind).Plan(volume, New(volume, kind));
        if (records.All.Any(other => other.Target == record.Target && other.Id != record.Id))
            throw new IOException(
                "an inline volume of the pod has the name of one of its PersistentVolumes; rename it"
            );
        using var turn = await _turns.AcquireAsync(record.Shared, cancel);
        lock (_attachments)
        {
            CheckAttached(volume);
            records.Reserve(record = record with { IsReady = false });
        }

        records.Save(record);
        record = await MounterOf(kind).MountAsync(volume, record, cancel);
        records.Save(record with { IsReady = true, IsMountPoint = MountPoints.IsMounted(record.Target) });
    }

    MountRecord New(PodVolume volume, MountKind kind) =>
        new(volume.PodUid, volume.Names, kind)
        {
            Volume = volume.Volume?.Name,
            IsBlock = volume.IsBlock,
            IsReadOnly = volume.IsReadOnly,
            CanMove = volume.CanMove(contents),
            Shared = $"{volume.PodUid} {volume.Names[0]}",
            Target = "",
            Driver = "",
            Handle = "",
        };

    void CheckAttached(PodVolume volume)
    {
        if (volume.AttachmentKey(contents) is null)
            return;

        // What a rebooted node remembers may be outdated: the volume may be another node's by now.
        if (!contents.IsCurrent || lease.Remaining <= TimeSpan.Zero)
            throw new IOException($"waits for the control plane to confirm that {volume.Name} is attached here");
        var own = volume.Attachment(contents);
        if (own is { IsAttached: true, IsBeingDeleted: false, State: not VolumeAttachment.Releasing })
            return;
        if (
            own is null
            && !volume.IsShared
            && Attachments().FirstOrDefault(each => each.Volume == volume.Name) is { } other
        )
            throw new IOException(
                $"{volume.Name} is attached to node {other.Node}, and to one node at a time; "
                    + (
                        other.Error is ""
                            ? "it is detached when its pods there have stopped"
                            : $"detaching failed: {other.Error}"
                    )
            );
        throw new IOException(
            own?.Error is { Length: > 0 } error
                ? $"attaching {volume.Name} failed: {error}"
                : $"{volume.Name} is not attached yet"
        );
    }

    IEnumerable<VolumeAttachment> Attachments() =>
        contents.All(VolumeAttachment.StorageName).Select(stored => new VolumeAttachment(stored));

    static bool IsLost(MountRecord record) => record.IsMountPoint && !MountPoints.IsMounted(record.Target);

    IVolumeMounter MounterOf(MountKind kind) =>
        kind switch
        {
            MountKind.Csi => csi,
            MountKind.Nfs => nfs,
            MountKind.Device => devices,
        };

    static async Task NamingAsync(string volume, Func<Task> step)
    {
        try
        {
            await step();
        }
        catch (IOException e)
        {
            throw new MissingContentException($"volume {volume}: {e.Message}");
        }
    }
}
