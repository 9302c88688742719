using Orchestrator.NodeAgent.Syscalls;
using Orchestrator.NodeAgent.Volumes;

namespace Orchestrator.NodeAgent.Orun;

/// <summary>
/// What the containers of one pod have at /dev/shm: programs that work together share memory there (shm_overview(7)). It ends with the pod's run directory.
/// </summary>
static class SharedMemory
{
    static readonly Lock Making = new();

    /// <summary>The pod's, made for the first container that comes.</summary>
    public static string Make(string runDirectory)
    {
        var path = Path.Combine(runDirectory, "shm");
        lock (Making)
        {
            if (MountTable.IsMountPoint(path))
                return path;
            PrivateDirectory.Make(path);
            VolumeStore.MountMemory(path, "mode=1777,size=65536k");
            return path;
        }
    }

    /// <exception cref="SyscallException">The kernel has no idmapped mounts of tmpfs.</exception>
    public static void TestMapping(string runDirectory, string userNamespace)
    {
        var target = PrivateDirectory.Make(Path.Combine(runDirectory, "shm-test"));
        Mounts.BindMapped(Make(runDirectory), target, userNamespace);
        Mounts.Detach(target);
    }
}
