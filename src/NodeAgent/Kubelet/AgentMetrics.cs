using System.Diagnostics;
using System.Text;
using Orchestrator.Contracts;
using Orchestrator.NodeAgent.Machine;
using Orchestrator.NodeAgent.Pods;
using Orchestrator.Reconcile.Pods;

namespace Orchestrator.NodeAgent.Kubelet;

/// <summary><c>/metrics</c> and <c>/metrics/probes</c>: the kubelet's series that are not about its own internals.</summary>
sealed class AgentMetrics(IReadOnlyList<PodRunner> pods, StringBuilder text)
{
    public void Write(string node, PodStorage storage)
    {
        using var process = Process.GetCurrentProcess();
        Add("kubelet_node_name", "The node's name.", 1, ("node", node));
        Add("kubelet_cgroup_version", "The cgroup version.", CgroupStats.IsUnified(CgroupConsumption.Mount) ? 2 : 1);
        Add("kubelet_desired_pods", "Pods of the node.", pods.Count(each => !each.Facts.IsRemoved), ("static", ""));
        Add(
            "kubelet_active_pods",
            "Pods that have not ended.",
            pods.Count(each => !each.Reported.IsTerminal()),
            ("static", "")
        );
        Add("kubelet_running_pods", "Pods that are set up.", pods.Count(each => each.Facts.IsSetUp));
        Add("process_cpu_seconds_total", "CPU time of orchd.", Environment.CpuUsage.TotalTime.TotalSeconds);
        Add("process_resident_memory_bytes", "Resident memory of orchd.", Environment.WorkingSet);
        Add("process_open_fds", "Open file descriptors of orchd.", process.HandleCount);
        Add(
            "process_start_time_seconds",
            "Start of orchd, in Unix time.",
            new DateTimeOffset(process.StartTime).ToUnixTimeSeconds()
        );
        text.AppendMetric(
            "kubelet_running_containers",
            "Containers by state.",
            [
                Count("created", ContainerStage.Created),
                Count("running", ContainerStage.Running),
                Count("exited", ContainerStage.Exited, ContainerStage.Gone),
            ]
        );
        text.AppendMetric(
            "kubelet_container_log_filesystem_used_bytes",
            "Size of a container's logs.",
            from pod in pods
            from container in pod.Facts.Containers
            where container.Value.Stage == ContainerStage.Running
            select new MetricSample(
                storage.LogsOf(pod.Uid, container.Key).Bytes,
                [.. Labels(pod, container.Key), ("uid", pod.Uid)]
            )
        );
        WriteClaims(storage);
    }

    public void WriteProbes() =>
        text.AppendMetric(
            "prober_probe_total",
            "Probes by result.",
            from pod in pods
            from container in pod.Facts.Containers
            from kind in Enum.GetValues<ProbeKind>()
            from result in ByResult(container.Value.Of(kind).Totals)
            where result.Count > 0
            select new MetricSample(
                result.Count,
                [
                    .. Labels(pod, container.Key),
                    ("pod_uid", pod.Uid),
                    ("probe_type", $"{kind}"),
                    ("result", result.Name),
                ]
            )
        );

    void WriteClaims(PodStorage storage)
    {
        var claims = pods.Where(each => each.Facts.IsSetUp)
            .SelectMany(each => storage.ClaimsOf(each.Pod))
            .DistinctBy(each => each.Claim)
            .ToList();
        OfClaims("used_bytes", "Disk space that a claim uses.", each => each.UsedBytes);
        OfClaims("available_bytes", "Disk space that is free for a claim.", each => each.AvailableBytes);
        OfClaims("capacity_bytes", "Used and free space together.", each => each.UsedBytes + each.AvailableBytes);

        void OfClaims(string name, string help, Func<VolumeMetrics, long> value) =>
            text.AppendMetric(
                $"kubelet_volume_stats_{name}",
                help,
                claims.Select(each => new MetricSample(
                    value(each.Usage),
                    [("namespace", each.Claim.Namespace), ("persistentvolumeclaim", each.Claim.Name)]
                ))
            );
    }

    MetricSample Count(string state, params List<ContainerStage> stages) =>
        new(
            pods.Sum(pod => pod.Facts.Containers.Values.Count(each => stages.Contains(each.Stage))),
            [("container_state", state)]
        );

    void Add(string name, string help, double value, params (string, string?)[] labels) =>
        text.AppendMetric(name, help, [new(value, labels)]);

    static (string Name, long Count)[] ByResult(ProbeTotals totals) =>
        [("successful", totals.Successful), ("failed", totals.Failed), ("unknown", totals.Unknown)];

    static (string, string?)[] Labels(PodRunner pod, string container) =>
        [("container", container), ("namespace", pod.Pod.Namespace), ("pod", pod.Pod.Name)];
}
