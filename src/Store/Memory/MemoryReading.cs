using System.Globalization;

namespace Orchestrator.Store.Memory;

/// <summary>The tightest of the machine's memory and this process's cgroups, in bytes. Page cache counts as available.</summary>
public readonly record struct MemoryReading(long Limit, long Available)
{
    /// <param name="root">Where /proc and /sys are.</param>
    /// <param name="reserve">For the machine's memory, how much of it does not count as available.</param>
    public static MemoryReading Read(string root = "", Func<long, long>? reserve = null)
    {
        var machine = Lines($"{root}/proc/meminfo");
        var total = Field(machine, "MemTotal:") << 10;
        MemoryReading tightest = new(
            total,
            long.Max(0, (Field(machine, "MemAvailable:") << 10) - (reserve?.Invoke(total) ?? 0))
        );
        foreach (var entry in Lines($"{root}/proc/self/cgroup").Select(line => line.Split(':', 3)))
        {
            if (entry is [_, "", var unified])
                Tighten("/sys/fs/cgroup", unified, ["memory.max", "memory.high"], ["anon ", "shmem "]);
            else if (entry is [_, "memory", var path])
                Tighten("/sys/fs/cgroup/memory", path, ["memory.limit_in_bytes"], ["total_rss ", "total_shmem "]);
        }

        return tightest;

        void Tighten(string mount, string own, string[] limits, string[] unreclaimable)
        {
            for (var group = own; group is not null; group = Path.GetDirectoryName(group))
            {
                var directory = root + mount + group;
                var limit = limits.Min(file => Number(Lines($"{directory}/{file}").FirstOrDefault()) ?? long.MaxValue);
                if (limit >> 10 >= Field(machine, "MemTotal:"))
                    continue;
                var statistics = Lines($"{directory}/memory.stat");
                var available = limit - unreclaimable.Sum(name => Field(statistics, name));
                tightest = new(long.Min(tightest.Limit, limit), long.Min(tightest.Available, available));
            }
        }
    }

    static string[] Lines(string path) => File.Exists(path) ? File.ReadAllLines(path) : [];

    static long Field(string[] lines, string name) =>
        Number(
            Array
                .Find(lines, line => line.StartsWith(name, StringComparison.Ordinal))
                ?.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1]
        ) ?? 0;

    static long? Number(string? text) =>
        long.TryParse(text, CultureInfo.InvariantCulture, out var value) ? value : null;
}
