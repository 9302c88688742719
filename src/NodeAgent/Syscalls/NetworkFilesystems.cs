namespace Orchestrator.NodeAgent.Syscalls;

/// <summary>Finds the mounts whose data other machines may use too.</summary>
static class NetworkFilesystems
{
    /// <summary>FUSE is among them, since sshfs, s3fs, GlusterFS and many others use it.</summary>
    static readonly string[] Types = "nfs nfs4 cifs smb3 ceph 9p virtiofs afs lustre gfs2 ocfs2 beegfs fuse".Split(' ');

    /// <summary>Whether a path is on one, or has one mounted below it. The path need not exist.</summary>
    public static bool Reach(string path)
    {
        var existing = path;
        while (!Path.Exists(existing) && Path.GetDirectoryName(existing) is { } parent)
            existing = parent;
        List<string> points = [MountTable.Containing(existing), .. existing == path ? MountTable.Below(path) : []];
        return MountTable
            .Types()
            .Any(mount => points.Contains(mount.Point) && Types.Contains(mount.Type.Split('.')[0]));
    }
}
