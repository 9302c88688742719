using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using Orchestrator.Contracts.Native;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Logs;

/// <summary>
/// Shows the agent's logs inside the kubelet's pods directory, so that links to them resolve in a container that mounts
/// only that. The files stay where shims write and rotate them. The mount is read-only, because a real kubelet on the
/// same machine deletes whatever it does not know there.
/// </summary>
/// <param name="root">Usually /var/log.</param>
sealed class LogMount(NodeAgentOptions options, string root)
{
    /// <summary>As under the kubelet, the group root may read logs.</summary>
    public const UnixFileMode DirectoryMode = (UnixFileMode)0b111_101_000;

    public string Pods { get; } = Path.Combine(root, "pods");

    public string Containers { get; } = Path.Combine(root, "containers");

    /// <summary>The mount point's. A link is this agent's if its target has this name in it.</summary>
    public string Name { get; } = NameOf(options);

    string Point => Path.Combine(Pods, Name);

    /// <summary>Removes the agent's mounts and links, also from a directory that an earlier start was given.</summary>
    public static void RemoveAll(NodeAgentOptions options, LogMount? except = null)
    {
        var suffix = $"/pods/{NameOf(options)}";
        var roots = MountTable
            .Below("/")
            .Where(point => point.EndsWith(suffix, StringComparison.Ordinal))
            .Select(point => $"{point[..^suffix.Length]}/");
        foreach (
            var mount in roots
                .Append(options.PodLogDirectory)
                .OfType<string>()
                .Select(each => new LogMount(options, each))
        )
        {
            if (
                !Directory.Exists(mount.Point)
                || (except is not null && FileKinds.Identity(mount.Pods) == FileKinds.Identity(except.Pods))
            )
                continue;
            mount.Links().ForEach(File.Delete);
            Mounts.Detach(mount.Point);
            Directory.Delete(mount.Point);
        }
    }

    public void Ensure()
    {
        Directory.CreateDirectory(Containers);
        Directory.CreateDirectory(Pods, DirectoryMode);
        if (Directory.CreateDirectory(Point).LinkTarget is not null)
            throw new IOException($"{Point} is a symbolic link; remove it");
        if (FileKinds.Identity(Point) == FileKinds.Identity(options.LogDirectory))
            return;
        Mounts.Detach(Point);
        File.SetUnixFileMode(options.LogDirectory, DirectoryMode);

        // Prepared elsewhere: a mount that propagates to other namespaces keeps the flags that it had at that moment.
        var staged = PrivateDirectory.Make(Path.Combine(options.RunDirectory, "log-mount"));
        try
        {
            Mounts.Bind(options.LogDirectory, staged, readOnly: true);
            if (Libc.Mount(null, staged, null, Libc.MsPrivate, null) != 0)
                throw new SyscallException("mount", Marshal.GetLastPInvokeError(), $"{staged} as a private mount");
            Mounts.Bind(staged, Point);
        }
        finally
        {
            Mounts.Detach(staged);
            Directory.Delete(staged);
        }
    }

    /// <summary>The paths of this agent's links.</summary>
    public List<string> Links() =>
        [
            .. from directory in (string[])[Containers, Pods]
            where Directory.Exists(directory)
            from path in Directory.GetFileSystemEntries(directory)
            where new FileInfo(path).LinkTarget?.Contains($"{Name}/", StringComparison.Ordinal) == true
            select path,
        ];

    static string NameOf(NodeAgentOptions options) =>
        $".orchd-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(options.DataDirectory)), 0, 6)}";
}
