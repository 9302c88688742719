using System.Text;
using Orchestrator.Contracts;

namespace Orchestrator.NodeAgent.Kubelet;

/// <summary><c>/metrics/resource</c>, which metrics-server reads. It needs the timestamps.</summary>
static class ResourceMetrics
{
    public static void Write(NodeSnapshot node, StringBuilder text)
    {
        var containers = node
            .Pods.SelectMany(
                pod => pod.Containers,
                (pod, container) =>
                    (container.Cgroup, container.Facts, Labels: Labels(pod, ("container", container.Spec.Name)))
            )
            .ToList();
        Usage("node", [(node.Root, [])]);
        Usage("pod", [.. node.Pods.Select(pod => (pod.Cgroup, Labels(pod)))]);
        Usage("container", [.. containers.Select(each => (each.Cgroup, each.Labels))]);
        text.AppendMetric(
            "container_start_time_seconds",
            "Start, in Unix time.",
            containers.Select(each => new MetricSample(
                ((each.Facts.StartedAt ?? node.Time) - DateTimeOffset.UnixEpoch).TotalSeconds,
                each.Labels
            ))
        );

        void Usage(string level, List<(CgroupStats Cgroup, (string, string?)[] Labels)> subjects)
        {
            Add("cpu_usage_seconds_total", "CPU time used.", each => each.CpuSeconds);
            Add("memory_working_set_bytes", "Memory without inactive file pages.", each => each.Used.MemoryBytes);
            Add("swap_usage_bytes", "Swap in use.", each => each.SwapBytes ?? 0);

            void Add(string name, string help, Func<CgroupStats, double> value) =>
                text.AppendMetric(
                    $"{level}_{name}",
                    help,
                    subjects.Select(each => new MetricSample(
                        value(each.Cgroup),
                        each.Labels,
                        node.Time.ToUnixTimeMilliseconds()
                    ))
                );
        }
    }

    static (string, string?)[] Labels(PodSnapshot pod, params (string, string?)[] first) =>
        [.. first, ("namespace", pod.Pod.Namespace), ("pod", pod.Pod.Name)];
}
