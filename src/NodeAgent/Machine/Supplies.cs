using System.Globalization;
using System.Runtime.InteropServices;
using Orchestrator.Contracts.Native;
using Orchestrator.NodeAgent.Syscalls;
using Orchestrator.Reconcile.Nodes;

namespace Orchestrator.NodeAgent.Machine;

/// <summary>How much the machine has left (proc_meminfo(5), statvfs(3), proc_loadavg(5)).</summary>
static class Supplies
{
    /// <param name="directory">On the disk that is looked at.</param>
    /// <exception cref="IOException">The disk can't be asked.</exception>
    public static IReadOnlyDictionary<Signal, Supply> Read(string directory, long reservedPids = 0)
    {
        var memory = File.ReadAllLines("/proc/meminfo");
        if (Libc.StatVfs(directory, out var disk) != 0)
            throw new SyscallException("statvfs", Marshal.GetLastPInvokeError(), directory);
        return new Dictionary<Signal, Supply>
        {
            [Signal.Memory] = new(MachineConsumption.Bytes(memory, "MemAvailable:"), MachineConsumption.Bytes(memory, "MemTotal:")),
            [Signal.Disk] = new((long)(disk.BlocksAvailable * disk.FragmentBytes), (long)(disk.Blocks * disk.FragmentBytes)),
            // A file system that makes them as it needs them says that it has none.
            [Signal.Inodes] = disk.Files == 0 ? new(long.MaxValue, 0) : new((long)disk.FilesAvailable, (long)disk.Files),
            [Signal.Pids] = Pids(File.ReadAllText("/proc/loadavg"), PidCapacity() - reservedPids),
        };
    }

    /// <summary>On a small machine threads-max is the lower one, because it follows the memory.</summary>
    public static long PidCapacity() => ((string[])["pid_max", "threads-max"])
        .Min(name => long.Parse(File.ReadAllText($"/proc/sys/kernel/{name}"), NumberStyles.AllowTrailingWhite, CultureInfo.InvariantCulture));

    internal static Supply Pids(string load, long capacity)
    {
        var there = load.Split(' ')[3].Split('/')[1]; // running/all
        return new Supply(capacity - long.Parse(there, CultureInfo.InvariantCulture), capacity);
    }
}
