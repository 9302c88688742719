using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Native;
using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Volumes.Csi;

/// <summary>
/// The kubelet's directory, at whose paths drivers expect to register and to mount. It is left alone until a pod mounts
/// a part of it or the operator names it, because the machine may have a real kubelet.
/// </summary>
sealed class KubeletDirectory(NodeAgentOptions options)
{
    const string Default = "/var/lib/kubelet";
    const uint MsShared = 1 << 20;

    readonly Lock _lock = new();
    readonly TaskCompletionSource _prepared = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public string Root { get; } = Path.TrimEndingDirectorySeparator(options.KubeletDirectory ?? Default);

    public string Registry => Path.Combine(Root, "plugins_registry");

    public string DevicePlugins => Path.Combine(Root, "device-plugins");

    public Task InUse => IsInUse ? Task.CompletedTask : _prepared.Task;

    public bool IsInUse => options.KubeletDirectory is not null || File.Exists(UsedMarker);

    string UsedMarker => Path.Combine(options.DataDirectory, "kubelet-dir-used");

    /// <summary>Has the directory's path if the agent has mounted it onto itself. Gone after a reboot, as that is.</summary>
    string BoundMarker => Path.Combine(options.RunDirectory, "kubelet-dir-bound");

    public void PrepareFor(Pod pod)
    {
        var paths = pod.Spec.Volumes.Select(volume => volume.HostPath?.Path).OfType<string>();
        if (paths.Any(path => path.TrimEnd('/') == Root || MountOrder.IsInside(path, Root)))
            Prepare();
    }

    /// <summary>Creates the directories, on a shared mount: a driver mounts volumes from inside its container.</summary>
    public void Prepare()
    {
        lock (_lock)
        {
            foreach (var part in (string[])["", "pods", "plugins", "plugins_registry", "device-plugins"])
                PrivateDirectory.Make(Path.Combine(Root, part));
            if (!IsInUse)
                DurableFile.Replace(UsedMarker, []);
            _prepared.TrySetResult();
            if (MountTable.Propagates(Root, bothWays: true))
                return;
            if (!MountTable.IsMountPoint(Root))
            {
                File.WriteAllText(BoundMarker, Root);
                Mount(Root, Libc.MsBind | Libc.MsRec);
            }

            Mount(null, MsShared | Libc.MsRec);
        }
    }

    /// <summary>Takes off the agent's own mount. Files stay, since drivers keep state there.</summary>
    public void Release()
    {
        if (File.Exists(BoundMarker))
            Mounts.Detach(File.ReadAllText(BoundMarker));
    }

    public string PodOf(string uid) => Path.Combine(Root, "pods", uid);

    public string TargetOf(string uid, string volume, bool isBlock) =>
        isBlock
            ? Path.Combine(Plugins, "volumeDevices", "publish", volume, uid)
            : Path.Combine(PodOf(uid), "volumes", "kubernetes.io~csi", volume, "mount");

    public string StagingOf(string driver, string handle, string volume, bool isBlock) =>
        isBlock
            ? Path.Combine(Plugins, "volumeDevices", "staging", volume)
            : Path.Combine(Plugins, driver, Hash(handle), "globalmount");

    public static string Hash(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));

    string Plugins => Path.Combine(Root, "plugins", "kubernetes.io", "csi");

    void Mount(string? source, uint flags)
    {
        if (Libc.Mount(source, Root, null, flags, null) != 0)
            throw new SyscallException("mount", Marshal.GetLastPInvokeError(), $"{Root} as a shared mount");
    }
}
