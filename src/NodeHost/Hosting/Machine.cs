using System.ComponentModel;
using System.Diagnostics;
using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace Orchestrator.NodeHost.Hosting;

/// <summary>What the machine must offer before anything is started on it.</summary>
static class Machine
{
    static readonly string[] NeededFilesystems = ["overlay", "proc", "tmpfs", "mqueue"];

    static readonly string[] NeededNamespaces = ["pid", "mnt", "net", "ipc", "uts"];

    /// <summary>Without them a limit in a manifest would be no limit.</summary>
    static readonly string[] NeededControllers = ["cpu", "memory", "pids"];

    const string Cgroups = "/sys/fs/cgroup";

    /// <exception cref="StartException">Not root.</exception>
    public static void CheckRoot()
    {
        if (Environment.UserName != "root" && !Environment.IsPrivilegedProcess)
            throw new StartException("running containers needs root; start it with sudo");
    }

    /// <exception cref="StartException">Not root, or the kernel lacks something that containers need.</exception>
    public static void CheckForContainers()
    {
        CheckRoot();
        if (NodeAgent.Machine.UserNamespaceSupport.AgentProblem() is { } nested) throw new StartException(nested);
        if (KernelProblems().Concat(CgroupProblems()).FirstOrDefault() is { } problem) throw new StartException(problem);
    }

    /// <summary>Before a machine's first start only: a node with pods must go on, and reports the conflict.</summary>
    /// <exception cref="StartException">The machine routes a part of the range elsewhere.</exception>
    public static void CheckPodRange(NodeSettings settings, IPNetwork pods, bool isNewCluster)
    {
        if (settings is { Agent: true, CniConfigurations: null } && new NodeAgent.Networking.RangeConflicts().OfPods(pods, isNewCluster) is { IsFatal: true } conflict)
            throw new StartException(conflict.Message);
    }

    /// <summary>Each with its remedy.</summary>
    public static IEnumerable<string> KernelProblems()
    {
        var known = Filesystems();
        foreach (var name in NeededFilesystems.Where(name => !known.Contains(name))) TryLoad(name);
        known = Filesystems();
        foreach (var name in NeededFilesystems.Where(name => !known.Contains(name)))
            yield return $"the kernel has no {name} filesystem; load it with `modprobe {name}` or use a kernel that has it";
        foreach (var name in NeededNamespaces.Where(name => !File.Exists($"/proc/self/ns/{name}")))
            yield return $"the kernel has no {name} namespaces; use one built with CONFIG_NAMESPACES";
    }

    /// <inheritdoc cref="KernelProblems"/>
    public static IEnumerable<string> CgroupProblems()
    {
        if (!Filesystems().Overlaps(["cgroup", "cgroup2"]))
            yield return "the kernel has no cgroups; use one built with CONFIG_CGROUPS";
        else if (NeededControllers.Where(name => !HasController(name)).ToList() is { Count: > 0 } missing)
            yield return $"the cgroup controllers {string.Join(", ", missing)} are not available under {Cgroups}; mount them, or boot with `{string.Join(' ', missing.Select(name => $"cgroup_enable={name}"))}`";
    }

    static HashSet<string> Filesystems() => File.ReadAllLines("/proc/filesystems").Select(line => line.Split('\t')[^1]).ToHashSet(StringComparer.Ordinal);

    // Some kernels have it as a module that nobody has needed yet.
    static void TryLoad(string module)
    {
        try
        {
            using var loading = Process.Start("modprobe", ["-q", module]);
            loading.WaitForExit();
        }
        catch (Win32Exception)
        {
            // There is no such program; what is missing is told next.
        }
    }

    // Version 2 says in one file what there is (cgroups(7), "Cgroups v2 controllers"), version 1 has a mount for each, or for some together.
    static bool HasController(string name) => File.Exists($"{Cgroups}/cgroup.controllers")
        ? File.ReadAllText($"{Cgroups}/cgroup.controllers").Split([' ', '\n']).Contains(name)
        : File.Exists($"{Cgroups}/{name}/cgroup.procs");

    /// <exception cref="StartException">The directory is not there and can't be made, or it can't be written in.</exception>
    public static void CheckDirectory(string directory)
    {
        try
        {
            Directory.CreateDirectory(directory, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
            using var probe = new FileStream(Path.Combine(directory, ".writable"), FileMode.Create, FileAccess.Write, FileShare.None, 1, FileOptions.DeleteOnClose);
        }
        catch (Exception refused) when (refused is UnauthorizedAccessException or IOException)
        {
            throw new StartException($"the data directory can't be used: {refused.Message.TrimEnd('.')}; start as root or choose another one with --data-dir");
        }
    }

    /// <summary>This machine's first address that is not a loopback one; the loopback address when it has no other.</summary>
    /// <param name="except">The virtual IP, which the edge process may hold.</param>
    public static IPAddress FirstAddress(IPAddress? except) => NetworkInterface.GetAllNetworkInterfaces()
        .Where(each => each.OperationalStatus == OperationalStatus.Up && each.NetworkInterfaceType != NetworkInterfaceType.Loopback)
        .SelectMany(each => each.GetIPProperties().UnicastAddresses)
        .Select(each => each.Address)
        .FirstOrDefault(address => address.AddressFamily == AddressFamily.InterNetwork && !address.Equals(except)) ?? IPAddress.Loopback;
}
