using Orchestrator.Contracts;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;

namespace Orchestrator.ApiServer.Prometheus;

/// <summary>What agents measure, under the names and labels of cAdvisor and the kubelet.</summary>
static class UsageMetrics
{
    const double Nanoseconds = 1e9;

    public static IReadOnlyList<MetricFamily> Families { get; } =
    [
        OfContainers("container_cpu_usage_seconds_total", "CPU time used.", each =>
            each.Counters?.CpuNanoseconds / Nanoseconds
        ),
        OfContainers("container_cpu_cfs_periods_total", "Elapsed periods of the CPU limit.", each =>
            each.Counters?.CpuPeriods
        ),
        OfContainers(
            "container_cpu_cfs_throttled_periods_total",
            "Periods in which the CPU limit throttled it.",
            each => each.Counters?.ThrottledPeriods
        ),
        OfContainers("container_memory_working_set_bytes", "Memory in use, without inactive file pages.", each =>
            each.MemoryBytes
        ),
        OfContainers("container_memory_usage_bytes", "All memory charged to it.", each => each.Counters?.ChargedBytes),
        OfContainers("container_memory_rss", "Anonymous memory, in bytes.", each => each.Counters?.AnonymousBytes),
        OfContainers("container_memory_cache", "Page cache, in bytes.", each => each.Counters?.CacheBytes),
        OfNetworks("container_network_receive_bytes_total", "Bytes a pod received.", each => each.ReceivedBytes),
        OfNetworks("container_network_transmit_bytes_total", "Bytes a pod sent.", each => each.SentBytes),
        OfNetworks("container_network_receive_packets_total", "Packets a pod received.", each => each.ReceivedPackets),
        OfNetworks("container_network_transmit_packets_total", "Packets a pod sent.", each => each.SentPackets),
        OfNodes("node_cpu_usage_seconds_total", "CPU time the machine used.", each =>
            each.CpuNanoseconds > 0 ? each.CpuNanoseconds / Nanoseconds : null
        ),
        OfNodes("node_memory_working_set_bytes", "Memory of the machine that is not available.", each =>
            each.MemoryBytes
        ),
        OfCapacity("machine_cpu_cores", "CPU cores of the machine.", ResourceNames.Cpu),
        OfCapacity("machine_memory_bytes", "Memory of the machine.", ResourceNames.Memory),
    ];

    // A report may be of an earlier pod of the same name, and a node speaks only for its own pods.
    static IEnumerable<(NodeMetrics Node, PodMetrics Used, Pod Pod)> Pods(MetricSource source) =>
        from node in source.Usage.Nodes
        from used in node.Pods
        let pod = source.State.Find<Pod>(Pod.KindName, used.Namespace, used.Name)
        where pod is not null && pod.Metadata.Uid == used.Uid && pod.Spec.NodeName == node.Node
        select (node, used, pod);

    /// <param name="value">Null if the agent is of a release that does not report it.</param>
    static MetricFamily OfContainers(string name, string help, Func<ContainerMetrics, double?> value) =>
        new(name, help, source =>
            from each in Pods(source)
            from container in each.Used.Containers
            let measured = value(container)
            where measured is not null
            let image = each.Pod.Spec.AllContainers().FirstOrDefault(spec => spec.Name == container.Name)?.Image
            select new MetricSample(
                measured.Value,
                [("container", container.Name), ("image", image), .. Labels(each.Node, each.Pod)],
                each.Node.UnixMilliseconds
            )
        );

    static MetricFamily OfNetworks(string name, string help, Func<NetworkCounters, long> value) =>
        new(name, help, source =>
            from each in Pods(source)
            where each.Used.Network is not null
            select new MetricSample(
                value(each.Used.Network),
                [("interface", "eth0"), .. Labels(each.Node, each.Pod)],
                each.Node.UnixMilliseconds
            )
        );

    static MetricFamily OfNodes(string name, string help, Func<NodeMetrics, double?> value) =>
        new(name, help, source =>
            from node in source.Usage.Nodes
            let measured = value(node)
            where measured is not null
            select new MetricSample(measured.Value, [("node", node.Node)], node.UnixMilliseconds)
        );

    static MetricFamily OfCapacity(string name, string help, string resource) =>
        new(name, help, source =>
            from node in source.State.All<Node>(Node.KindName)
            where node.Status.Capacity.ContainsKey(resource)
            select new MetricSample((double)node.Status.Capacity[resource].Value, [("node", node.Name)])
        );

    static (string, string?)[] Labels(NodeMetrics node, Pod pod) =>
        [("namespace", pod.Namespace), ("node", node.Node), ("pod", pod.Name)];
}
