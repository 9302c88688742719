using System.Globalization;
using Orchestrator.NodeAgent.Machine;

namespace Orchestrator.NodeAgent.Kubelet;

sealed record DiskCounters(string Device, long ReadBytes, long WrittenBytes, long Reads, long Writes);

/// <summary>What cAdvisor reports of a cgroup of version 1 or 2. Null stands for what the kernel does not count.</summary>
sealed record CgroupStats(string Path, Consumption Used)
{
    public const double NanosecondsPerSecond = 1e9;

    const double MicrosecondsPerSecond = 1e6,
        TicksPerSecond = 100;

    public double CpuSeconds => Used.CpuNanoseconds / NanosecondsPerSecond;
    public double? UserSeconds { get; init; }
    public double? SystemSeconds { get; init; }
    public double? ThrottledSeconds { get; init; }
    public long? PeakBytes { get; init; }
    public long? MappedBytes { get; init; }
    public long? SwapBytes { get; init; }
    public long? PageFaults { get; init; }
    public long? MajorPageFaults { get; init; }
    public long? OomKills { get; init; }
    public long? Threads { get; init; }

    /// <summary>Without those of the cgroups below.</summary>
    public IReadOnlyList<string> Processes { get; init; } = [];
    public IReadOnlyList<DiskCounters> Disks { get; init; } = [];

    public static bool IsUnified(string mount) => File.Exists($"{mount}/cgroup.controllers");

    /// <summary>Null if the cgroup is gone.</summary>
    public static CgroupStats? Read(string mount, string path) =>
        CgroupConsumption.Of(mount, path) is not { } used ? null
        : IsUnified(mount) ? WithVersion2(new(path, used), mount + path)
        : WithVersion1(new(path, used), controller => $"{mount}/{controller}{path}");

    /// <summary>From /proc, because the root cgroup of version 2 has no memory accounts.</summary>
    public static CgroupStats OfMachine()
    {
        var (memory, events) = (File.ReadAllLines("/proc/meminfo"), KernelTable.Read("/proc/vmstat"));
        Contracts.CgroupCounters counters = new()
        {
            ChargedBytes = Bytes("MemTotal:") - Bytes("MemFree:"),
            AnonymousBytes = Bytes("AnonPages:"),
            CacheBytes = Bytes("Cached:"),
        };
        return new("/", MachineConsumption.Read() with { Counters = counters })
        {
            MappedBytes = Bytes("Mapped:"),
            SwapBytes = Bytes("SwapTotal:") - Bytes("SwapFree:"),
            PageFaults = events["pgfault"],
            MajorPageFaults = events["pgmajfault"],
            OomKills = events["oom_kill"],
        };

        long Bytes(string name) => MachineConsumption.Bytes(memory, name);
    }

    static CgroupStats WithVersion2(CgroupStats stats, string group)
    {
        var (cpu, memory) = (KernelTable.Read($"{group}/cpu.stat"), KernelTable.Read($"{group}/memory.stat"));
        return stats with
        {
            UserSeconds = cpu["user_usec"] / MicrosecondsPerSecond,
            SystemSeconds = cpu["system_usec"] / MicrosecondsPerSecond,
            ThrottledSeconds = cpu["throttled_usec"] / MicrosecondsPerSecond,
            PeakBytes = Number($"{group}/memory.peak"),
            MappedBytes = memory["file_mapped"],
            SwapBytes = Number($"{group}/memory.swap.current"),
            PageFaults = memory["pgfault"],
            MajorPageFaults = memory["pgmajfault"],
            OomKills = KernelTable.Read($"{group}/memory.events")["oom_kill"],
            Threads = Number($"{group}/pids.current"),
            Processes = KernelTable.Read($"{group}/cgroup.procs").Lines,
            Disks =
            [
                .. from line in KernelTable.Read($"{group}/io.stat").Lines
                let io = new KernelTable(line.Split(' '), '=')
                select new DiskCounters(
                    DeviceName(io.Lines[0]),
                    io["rbytes"] ?? 0,
                    io["wbytes"] ?? 0,
                    io["rios"] ?? 0,
                    io["wios"] ?? 0
                ),
            ],
        };
    }

    static CgroupStats WithVersion1(CgroupStats stats, Func<string, string> group)
    {
        var cpu = KernelTable.Read($"{group("cpuacct")}/cpuacct.stat");
        var memory = KernelTable.Read($"{group("memory")}/memory.stat");
        var bytes = KernelTable.Read($"{group("blkio")}/blkio.throttle.io_service_bytes_recursive");
        var requests = KernelTable.Read($"{group("blkio")}/blkio.throttle.io_serviced_recursive");
        return stats with
        {
            UserSeconds = cpu["user"] / TicksPerSecond,
            SystemSeconds = cpu["system"] / TicksPerSecond,
            ThrottledSeconds = KernelTable.Read($"{group("cpu")}/cpu.stat")["throttled_time"] / NanosecondsPerSecond,
            PeakBytes = Number($"{group("memory")}/memory.max_usage_in_bytes"),
            MappedBytes = memory["total_mapped_file"],
            SwapBytes = memory["total_swap"],
            PageFaults = memory["total_pgfault"],
            MajorPageFaults = memory["total_pgmajfault"],
            OomKills = KernelTable.Read($"{group("memory")}/memory.oom_control")["oom_kill"],
            Threads = Number($"{group("pids")}/pids.current"),
            Processes = KernelTable.Read($"{group("memory")}/cgroup.procs").Lines,
            Disks =
            [
                .. from device in bytes.Lines.Select(line => line.Split(' ')[0]).Except(["Total"])
                select new DiskCounters(
                    DeviceName(device),
                    bytes[$"{device} Read"] ?? 0,
                    bytes[$"{device} Write"] ?? 0,
                    requests[$"{device} Read"] ?? 0,
                    requests[$"{device} Write"] ?? 0
                ),
            ],
        };
    }

    static string DeviceName(string majorAndMinor) =>
        new FileInfo($"/sys/dev/block/{majorAndMinor}").LinkTarget is { } target
            ? $"/dev/{target.Split('/')[^1]}"
            : majorAndMinor;

    static long? Number(string file) =>
        KernelTable.Read(file).Lines is [var text] && long.TryParse(text, CultureInfo.InvariantCulture, out var number)
            ? number
            : null;
}
