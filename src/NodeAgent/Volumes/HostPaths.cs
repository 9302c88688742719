using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Volumes;

/// <summary>
/// Checks a path of the node against what its volume says must be there (Kubernetes, hostPath "type").
/// </summary>
static class HostPaths
{
    const UnixFileMode DirectoryMode = (UnixFileMode)0x1ED;

    /// <exception cref="IOException">Something else is there, or nothing.</exception>
    public static void Check(HostPathVolume host, string volume)
    {
        if (!host.Path.StartsWith('/'))
            throw new IOException($"volume {volume}: \"{host.Path}\" is not an absolute path");
        switch (host.Type ?? "")
        {
            case "":
                // As containerd and Docker do: any kind of file will do, and where nothing is, a directory.
                if (!Path.Exists(host.Path))
                    Directory.CreateDirectory(host.Path, DirectoryMode);
                break;
            case "DirectoryOrCreate":
                Directory.CreateDirectory(host.Path, DirectoryMode);
                break;
            case "Directory":
                if (!Directory.Exists(host.Path))
                    throw Missing(host, volume, "not a directory");
                break;
            case "FileOrCreate":
                if (!File.Exists(host.Path))
                    File.WriteAllBytes(host.Path, []);
                break;
            case "File" or "Socket":
                if (!File.Exists(host.Path))
                    throw Missing(host, volume, "not a file");
                break;
            case "CharDevice":
                if (DeviceNode.At(host.Path) is not { IsBlock: false })
                    throw Missing(host, volume, "not a character device");
                break;
            case "BlockDevice":
                if (DeviceNode.At(host.Path) is not { IsBlock: true })
                    throw Missing(host, volume, "not a block device");
                break;
            case var other:
                throw new IOException($"volume {volume}: hostPath type \"{other}\" is not supported");
        }
    }

    static IOException Missing(HostPathVolume host, string volume, string what) => new($"volume {volume}: {host.Path}: {what} on this node");
}
