using System.Text;
using Orchestrator.Contracts;
using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Machine;
using Orchestrator.NodeAgent.Metrics;
using Orchestrator.Reconcile.Pods;

namespace Orchestrator.NodeAgent.Kubelet;

/// <summary><c>/metrics/cadvisor</c>. Series of a whole pod or of the machine have no container and no image.</summary>
sealed class CadvisorMetrics(NodeSnapshot node, StringBuilder text)
{
    readonly List<Subject> _subjects = [.. SubjectsOf(node)];
    readonly long _time = node.Time.ToUnixTimeMilliseconds();

    public void Write()
    {
        WriteCpu();
        WriteMemory();
        WriteDisks();
        WriteTraffic("receive", each => each.Received);
        WriteTraffic("transmit", each => each.Sent);
        OfCgroups("last_seen", "Time of the measurement.", _ => node.Time.ToUnixTimeSeconds());
        OfCgroups("threads", "Threads.", each => each.Threads);
        OfContainers("processes", "Processes.", each => each.Cgroup.Processes.Count);
        OfContainers("start_time_seconds", "Start, in Unix time.", each => each.Facts.StartedAt?.ToUnixTimeSeconds());
        WriteMachine();
    }

    void WriteCpu()
    {
        Add("cpu_usage_seconds_total", "CPU time used.", each =>
            Sample(each, each.Cgroup.CpuSeconds, ("cpu", "total"))
        );
        OfCgroups("cpu_user_seconds_total", "CPU time in user mode.", each => each.UserSeconds);
        OfCgroups("cpu_system_seconds_total", "CPU time in the kernel.", each => each.SystemSeconds);
        OfLimited("cpu_cfs_periods_total", "Elapsed periods of the CPU limit.", each => each.Used.Counters?.CpuPeriods);
        OfLimited("cpu_cfs_throttled_periods_total", "Throttled periods.", each =>
            each.Used.Counters?.ThrottledPeriods
        );
        OfLimited("cpu_cfs_throttled_seconds_total", "Time spent throttled.", each => each.ThrottledSeconds);
        OfContainers("spec_cpu_period", "In microseconds.", _ => ResourceLimits.PeriodMicroseconds);
        OfContainers("spec_cpu_quota", "Microseconds of each period.", each => ResourceLimits.Quota(each.Resources));
        OfContainers("spec_cpu_shares", "CPU weight.", each =>
            ResourceLimits.Shares(each.Resources.RequestOf(ResourceNames.Cpu).Millis)
        );

        void OfLimited(string name, string help, Func<CgroupStats, double?> value) =>
            OfContainers(name, help, each => ResourceLimits.Quota(each.Resources) is null ? null : value(each.Cgroup));
    }

    void WriteMemory()
    {
        OfCgroups("memory_working_set_bytes", "Memory without inactive file pages.", each => each.Used.MemoryBytes);
        OfCgroups("memory_usage_bytes", "All charged memory.", each => each.Used.Counters?.ChargedBytes);
        OfCgroups("memory_max_usage_bytes", "Peak of the charged memory.", each => each.PeakBytes);
        OfCgroups("memory_rss", "Anonymous memory, in bytes.", each => each.Used.Counters?.AnonymousBytes);
        OfCgroups("memory_cache", "Page cache, in bytes.", each => each.Used.Counters?.CacheBytes);
        OfCgroups("memory_mapped_file", "Mapped files, in bytes.", each => each.MappedBytes);
        OfCgroups("memory_swap", "Swap, in bytes.", each => each.SwapBytes);
        OfCgroups("oom_events_total", "Processes killed for lack of memory.", each => each.OomKills);
        OfContainers("spec_memory_limit_bytes", "The memory limit, or 0.", each => each.MemoryLimit);
        Add("memory_failures_total", "Page faults.", each =>
            from scope in (string[])["container", "hierarchy"]
            from kind in new[]
            {
                (Type: "pgfault", Count: each.Cgroup.PageFaults),
                (Type: "pgmajfault", Count: each.Cgroup.MajorPageFaults),
            }
            from sample in Sample(each, kind.Count, ("failure_type", kind.Type), ("scope", scope))
            select sample
        );
    }

    void WriteDisks()
    {
        OfDisks("fs_reads_bytes_total", "Bytes read.", each => each.ReadBytes);
        OfDisks("fs_writes_bytes_total", "Bytes written.", each => each.WrittenBytes);
        OfDisks("fs_reads_total", "Completed reads.", each => each.Reads);
        OfDisks("fs_writes_total", "Completed writes.", each => each.Writes);

        void OfDisks(string name, string help, Func<DiskCounters, long> value) =>
            Add(name, help, each =>
                each.Cgroup.Disks.SelectMany(disk => Sample(each, value(disk), ("device", disk.Device)))
            );
    }

    void WriteTraffic(string direction, Func<InterfaceCounters, Traffic> traffic)
    {
        // Dashboards select the pause container's series by its image and name, so both must be set.
        var networks = node
            .Pods.Select(pod =>
                (pod.Interfaces, Labels: Labels(pod.Cgroup, pod.Pod, "", "pause", ContainerId.HexOf(pod.Uid, "", 0)))
            )
            .Append((node.Interfaces, Labels: Labels(node.Root)))
            .ToList();
        OfNetworks("bytes", "Bytes.", each => each.Bytes);
        OfNetworks("packets", "Packets.", each => each.Packets);
        OfNetworks("errors", "Errors.", each => each.Errors);
        OfNetworks("packets_dropped", "Dropped packets.", each => each.Dropped);

        void OfNetworks(string name, string help, Func<Traffic, long> value) =>
            text.AppendMetric(
                $"container_network_{direction}_{name}_total",
                help,
                from network in networks
                from link in network.Interfaces
                select new MetricSample(value(traffic(link)), [.. network.Labels, ("interface", link.Name)], _time)
            );
    }

    void WriteMachine()
    {
        var memory = File.ReadAllLines("/proc/meminfo");
        var id = FirstLine("/etc/machine-id");
        (string, string?)[] labels =
        [
            ("boot_id", FirstLine("/proc/sys/kernel/random/boot_id")),
            ("machine_id", id),
            ("system_uuid", FirstLine("/sys/class/dmi/id/product_uuid") ?? id),
        ];
        text.AppendMetric("machine_cpu_cores", "Logical CPU cores.", [new(Environment.ProcessorCount, labels)]);
        text.AppendMetric(
            "machine_memory_bytes",
            "Memory.",
            [new(MachineConsumption.Bytes(memory, "MemTotal:"), labels)]
        );
        text.AppendMetric("machine_swap_bytes", "Swap.", [new(MachineConsumption.Bytes(memory, "SwapTotal:"), labels)]);

        static string? FirstLine(string file) => KernelTable.Read(file).Lines.FirstOrDefault();
    }

    void OfCgroups(string name, string help, Func<CgroupStats, double?> value) =>
        Add(name, help, each => Sample(each, value(each.Cgroup)));

    void OfContainers(string name, string help, Func<ContainerSnapshot, double?> value) =>
        Add(name, help, each => each.Container is { } container ? Sample(each, value(container)) : []);

    void Add(string name, string help, Func<Subject, IEnumerable<MetricSample>> samples) =>
        text.AppendMetric($"container_{name}", help, _subjects.SelectMany(samples));

    MetricSample[] Sample(Subject subject, double? value, params (string, string?)[] labels) =>
        value is { } known ? [new(known, [.. subject.Labels, .. labels], _time)] : [];

    static IEnumerable<Subject> SubjectsOf(NodeSnapshot node)
    {
        yield return new(node.Root, Labels(node.Root));
        if (node.AllPods is { } all)
            yield return new(all, Labels(all));
        foreach (var pod in node.Pods)
        {
            yield return new(pod.Cgroup, Labels(pod.Cgroup, pod.Pod));
            foreach (var container in pod.Containers)
            {
                var (spec, facts, cgroup) = container;
                var id = ContainerId.HexOf(pod.Uid, spec.Name, facts.Instances - 1);
                yield return new(
                    cgroup,
                    Labels(cgroup, pod.Pod, spec.Name, facts.Config?.Image ?? spec.Image, id),
                    container
                );
            }
        }
    }

    static (string, string?)[] Labels(
        CgroupStats cgroup,
        Pod? pod = null,
        string container = "",
        string image = "",
        string name = ""
    ) =>
        [
            ("container", container),
            ("id", cgroup.Path),
            ("image", image),
            ("name", name),
            ("namespace", pod?.Namespace),
            ("pod", pod?.Name),
        ];

    sealed record Subject(CgroupStats Cgroup, (string, string?)[] Labels, ContainerSnapshot? Container = null);
}
