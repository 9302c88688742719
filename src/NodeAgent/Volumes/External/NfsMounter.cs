using Orchestrator.Model.Storage;

namespace Orchestrator.NodeAgent.Volumes.External;

/// <summary>Mounts an NFS export for each pod, with the host's mount.nfs(8).</summary>
sealed class NfsMounter(NodeAgentOptions options) : IVolumeMounter
{
    static readonly TimeSpan UnmountTimeout = TimeSpan.FromSeconds(15);

    static readonly string[] Helpers = ["/sbin/mount.nfs", "/usr/sbin/mount.nfs"];

    public MountRecord Plan(PodVolume volume, MountRecord record) =>
        volume.IsBlock
            ? throw new IOException("an nfs volume is not a block device")
            : record with
            {
                Target = MountPoints.TargetOf(options, volume),
            };

    public async Task<MountRecord> MountAsync(PodVolume volume, MountRecord record, CancellationToken cancel)
    {
        var source = (NfsSource)volume.Source;
        if (Uri.CheckHostName(source.Server) == UriHostNameType.Unknown || source.Server[0] == '-')
            throw new IOException($"the NFS server \"{source.Server}\" is not a host name or address");
        if (!Helpers.Any(File.Exists))
            throw new IOException("the node has no mount.nfs; install the package nfs-common or nfs-utils");
        var server =
            source.Server.Contains(':', StringComparison.Ordinal) && source.Server[0] != '['
                ? $"[{source.Server}]"
                : source.Server;

        // The pod's own retries show the error. With "bg" it would start on the bare mount point.
        var flags = volume.MountOptions.Prepend("retry=0").Append("fg").Concat(volume.IsReadOnly ? ["ro"] : []);
        await MountPoints.MountAsync(options, "nfs", $"{server}:{source.Path}", record, flags, cancel);
        return MountPoints.IsMounted(record.Target) ? record : throw new IOException("mount has mounted nothing");
    }

    // Lazily, and without a look at the path, so that a pod can be deleted while its server is down.
    public async Task UnmountAsync(MountRecord record, bool isLast, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(UnmountTimeout);
        try
        {
            string[] command = ["umount", "--lazy", "--no-canonicalize", "--internal-only", record.Target];
            if (MountPoints.IsMounted(record.Target))
                await MountPoints.RunAsync(options, command, limit.Token);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            // It detaches the mount first, and then waits for the server to end the session. Remove checks the former.
        }

        MountPoints.Remove(record.Target, parents: 1);
    }
}
