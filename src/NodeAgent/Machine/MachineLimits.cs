using System.Globalization;
using System.Runtime.InteropServices;
using Orchestrator.Contracts.Native;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.Model.Outcomes;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Machine;

/// <summary>Measures the kernel's tables that can fill up (proc(5)).</summary>
public sealed class MachineLimits(OutcomeLog outcomes, string dataDirectory, string proc = "/proc")
{
    static readonly TimeSpan Retention = TimeSpan.FromMinutes(1);
    static readonly char[] Separators = [' ', '\t', '/'];

    public void Measure()
    {
        Record(LimitChecks.Inodes, Inodes);
        Record(LimitChecks.Memory, Memory);
        Record(LimitChecks.MachinePids, () =>
            (Number("loadavg", 4), Math.Min(Number("sys/kernel/pid_max"), Number("sys/kernel/threads-max")))
        );
        Record(LimitChecks.MachineFiles, () => (Number("sys/fs/file-nr"), Number("sys/fs/file-nr", 2)));
        Record(LimitChecks.DaemonFiles, () =>
            (
                Directory.EnumerateFileSystemEntries($"{proc}/self/fdinfo").Count(),
                Number("self/limits", 3, "Max open files")
            )
        );
        Record(LimitChecks.EphemeralPorts, EphemeralPorts);

        // These exist only with the module loaded, and only in the initial network namespace, respectively.
        const string conntrack = "sys/net/netfilter/nf_conntrack_max",
            neighbors = "sys/net/ipv4/neigh/default/gc_thresh3";
        if (File.Exists($"{proc}/{conntrack}"))
            Record(LimitChecks.Conntrack, () => (Number("sys/net/netfilter/nf_conntrack_count"), Number(conntrack)));
        if (File.Exists($"{proc}/{neighbors}"))
            Record(LimitChecks.Neighbors, () => (Hex(Rows("net/stat/arp_cache").ElementAt(1)[0]), Number(neighbors)));
    }

    void Record(string check, Func<(long Used, long Limit)> measure)
    {
        try
        {
            var (used, limit) = measure();
            outcomes.For(check, retention: Retention).Measured(used, limit);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            outcomes.For(DependencyChecks.Measurements, check, retention: Retention).Failed(failure.Message);
        }
    }

    (long, long) Inodes() =>
        Libc.StatVfs(dataDirectory, out var disk) == 0
            ? ((long)(disk.Files - disk.FilesAvailable), (long)disk.Files)
            : throw new SyscallException("statvfs", Marshal.GetLastPInvokeError(), dataDirectory);

    (long, long) Memory()
    {
        var total = Number("meminfo", 1, "MemTotal:") << 10;
        return (total - (Number("meminfo", 1, "MemAvailable:") << 10), total);
    }

    /// <summary>Each destination has the whole range, so the busiest counts.</summary>
    (long, long) EphemeralPorts()
    {
        const string range = "sys/net/ipv4/ip_local_port_range",
            timeWait = "06";
        var (first, last) = (Number(range), Number(range, 1));
        var size = last - first + 1;
        // Listing sockets is costly. While they are few, their number ("tw" and "alloc") serves as an upper bound.
        var sockets = Number("net/sockstat", 6, "TCP:") + Number("net/sockstat", 8, "TCP:");
        if (sockets < size / 2)
            return (sockets, size);
        var reuse = Number("sys/net/ipv4/tcp_tw_reuse"); // 2 is for loopback only
        var connections =
            from row in Rows("net/tcp").Skip(1).Concat(File.Exists($"{proc}/net/tcp6") ? Rows("net/tcp6").Skip(1) : [])
            let source = row[1][..^5]
            let port = Hex(row[1][^4..])
            where port >= first && port <= last
            where row[3] != timeWait || reuse == 0 || (reuse == 2 && source != row[2][..^5])
            select source + row[2];
        return (connections.CountBy(each => each).Select(each => each.Value).DefaultIfEmpty().Max(), size);
    }

    /// <summary>What is no number, such as "unlimited", counts as 0, which is no limit.</summary>
    long Number(string file, int field = 0, string line = "") =>
        long.TryParse(
            Rows(file, line).FirstOrDefault()?.ElementAtOrDefault(field),
            CultureInfo.InvariantCulture,
            out var number
        )
            ? number
            : 0;

    IEnumerable<string[]> Rows(string file, string start = "") =>
        File.ReadLines($"{proc}/{file}")
            .Where(line => line.StartsWith(start, StringComparison.Ordinal))
            .Select(line => line.Split(Separators, StringSplitOptions.RemoveEmptyEntries));

    static long Hex(string text) => long.Parse(text, NumberStyles.HexNumber, CultureInfo.InvariantCulture);
}
