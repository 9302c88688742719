using System.Text.Json.Nodes;
using Orchestrator.Contracts.Native;
using Orchestrator.NodeAgent.Machine;
using Orchestrator.NodeAgent.Metrics;
using Orchestrator.Reconcile.Nodes;

namespace Orchestrator.NodeAgent.Kubelet;

/// <summary><c>/stats/summary</c>, in the shape of stats/v1alpha1. What is not known is left out.</summary>
/// <param name="earlier">CPU rates are over the time since this one.</param>
sealed class StatsSummary(
    NodeAgentOptions options,
    NodeSnapshot node,
    NodeSnapshot earlier,
    PodStorage storage,
    DirectorySizes sizes
)
{
    readonly Dictionary<string, long> _earlierCpu = earlier
        .Cgroups.DistinctBy(each => each.Path)
        .ToDictionary(each => each.Path, each => each.Used.CpuNanoseconds);

    public bool OnlyCpuAndMemory { get; init; }

    public JsonObject ToJson() => Object(("node", OfNode()), ("pods", List(node.Pods.Select(OfPod))));

    JsonObject OfNode()
    {
        var supplies = Supplies.Read(options.DataDirectory);
        var (memory, pids) = (supplies[Signal.Memory].Capacity, supplies[Signal.Pids]);
        var booted = DateTimeOffset.FromUnixTimeSeconds(KernelTable.Read("/proc/stat")["btime"] ?? 0);
        var json = Usage(("nodeName", options.NodeName), node.Root, booted, memory);
        if (node.AllPods is { } all)
            json["systemContainers"] = List([Usage(("name", "pods"), all, booted, memory)]);
        if (OnlyCpuAndMemory)
            return json;
        var images = Filesystem(options.ImageDirectory, sizes.Of(options.ImageDirectory));
        return With(
            json,
            ("network", Network(node.Interfaces)),
            ("fs", Filesystem(options.DataDirectory, null, isWhole: true)),
            ("runtime", Object(("imageFs", images))),
            ("rlimit", Timed(("maxpid", pids.Capacity), ("curproc", pids.Capacity - pids.Available)))
        );
    }

    JsonObject OfPod(PodSnapshot pod)
    {
        var reference = Object(("name", pod.Pod.Name), ("namespace", pod.Pod.Namespace), ("uid", pod.Uid));
        var limit = pod.Containers.All(each => each.MemoryLimit > 0) ? pod.Containers.Sum(each => each.MemoryLimit) : 0;
        var json = Usage(("podRef", reference), pod.Cgroup, pod.Pod.Status.StartTime, limit);
        List<DirectorySize?> ephemeral = [];
        json["containers"] = List(pod.Containers.Select(OfContainer));
        if (OnlyCpuAndMemory)
            return json;
        var volumes = List(
            storage
                .VolumesOf(pod)
                .Select(path => With(Counted(path, sizes.Of(path)), ("name", Path.GetFileName(path))))
                .Concat(ClaimsOf(pod))
        );
        DirectorySize total = new(ephemeral.Sum(each => each?.Bytes ?? 0), ephemeral.Sum(each => each?.Inodes ?? 0));
        return With(
            json,
            ("network", Network(pod.Interfaces)),
            ("volume", volumes.Count > 0 ? volumes : null),
            ("ephemeral-storage", Filesystem(options.DataDirectory, ephemeral.Contains(null) ? null : total)),
            ("process_stats", Object(("process_count", pod.Containers.Sum(each => each.Cgroup.Processes.Count))))
        );

        JsonObject OfContainer(ContainerSnapshot container)
        {
            var name = container.Spec.Name;
            var usage = Usage(("name", name), container.Cgroup, container.Facts.StartedAt, container.MemoryLimit);
            if (OnlyCpuAndMemory)
                return usage;
            var layer = storage.LayerOf(pod, container); // containerd has its own
            return With(
                usage,
                ("rootfs", Counted(layer, options.CriSocket is null ? sizes.Of(layer) : null)),
                ("logs", Counted(storage.LogDirectoryOf(pod.Uid, name), storage.LogsOf(pod.Uid, name)))
            );
        }

        JsonObject Counted(string directory, DirectorySize? size)
        {
            ephemeral.Add(size);
            return Filesystem(directory, size);
        }
    }

    IEnumerable<JsonObject> ClaimsOf(PodSnapshot pod) =>
        storage
            .ClaimsOf(pod.Pod)
            .Select(each =>
                Timed(
                    ("availableBytes", each.Usage.AvailableBytes),
                    ("capacityBytes", each.Usage.AvailableBytes + each.Usage.UsedBytes),
                    ("usedBytes", each.Usage.UsedBytes),
                    ("name", each.Volume),
                    ("pvcRef", Object(("name", each.Claim.Name), ("namespace", each.Claim.Namespace)))
                )
            );

    /// <param name="memoryLimit">0 for none.</param>
    JsonObject Usage((string, JsonNode?) identity, CgroupStats cgroup, DateTimeOffset? started, long memoryLimit)
    {
        var used = cgroup.Used;
        var memory = Timed(
            ("availableBytes", memoryLimit > 0 ? Math.Max(0, memoryLimit - used.MemoryBytes) : null),
            ("usageBytes", used.Counters?.ChargedBytes),
            ("workingSetBytes", used.MemoryBytes),
            ("rssBytes", used.Counters?.AnonymousBytes),
            ("pageFaults", cgroup.PageFaults),
            ("majorPageFaults", cgroup.MajorPageFaults)
        );
        return Object(
            identity,
            ("startTime", Text(started ?? node.Time)),
            (
                "cpu",
                Timed(("usageNanoCores", NanoCores(cgroup, started)), ("usageCoreNanoSeconds", used.CpuNanoseconds))
            ),
            ("memory", memory),
            ("swap", Timed(("swapUsageBytes", cgroup.SwapBytes ?? 0)))
        );
    }

    // A restarted container has its predecessor's path, and counts from zero.
    long? NanoCores(CgroupStats cgroup, DateTimeOffset? started)
    {
        var (since, before) =
            started > earlier.Time ? (started.Value, 0) : (earlier.Time, _earlierCpu.GetValueOrDefault(cgroup.Path));
        return node.Time > since
            ? (long)(Math.Max(0, cgroup.Used.CpuNanoseconds - before) / (node.Time - since).TotalSeconds)
            : null;
    }

    JsonObject? Network(IReadOnlyList<InterfaceCounters> interfaces)
    {
        return
            interfaces.MaxBy(each => (each.Name == "eth0", each.Name != options.BridgeName, each.Received.Bytes > 0))
                is { } main
            ? Timed([.. Fields(main), ("interfaces", List(interfaces.Select(each => Object(Fields(each)))))])
            : null;

        static (string, JsonNode?)[] Fields(InterfaceCounters link) =>
            [
                ("name", link.Name),
                ("rxBytes", link.Received.Bytes),
                ("rxErrors", link.Received.Errors),
                ("txBytes", link.Sent.Bytes),
                ("txErrors", link.Sent.Errors),
            ];
    }

    /// <param name="isWhole">The usage is that of the whole filesystem.</param>
    JsonObject Filesystem(string directory, DirectorySize? used, bool isWhole = false)
    {
        if (Libc.StatVfs(directory, out var disk) != 0)
            return Timed(); // its pod has just been removed
        if (isWhole)
            used = new(
                (long)((disk.Blocks - disk.BlocksFree) * disk.FragmentBytes),
                (long)(disk.Files - disk.FilesAvailable)
            );
        return Timed(
            ("availableBytes", disk.BlocksAvailable * disk.FragmentBytes),
            ("capacityBytes", disk.Blocks * disk.FragmentBytes),
            ("usedBytes", used?.Bytes),
            ("inodesFree", disk.FilesAvailable),
            ("inodes", disk.Files),
            ("inodesUsed", used?.Inodes)
        );
    }

    JsonObject Timed(params (string, JsonNode?)[] fields) => Object([("time", Text(node.Time)), .. fields]);

    static string Text(DateTimeOffset time) => $"{time.UtcDateTime:s}Z";

    static JsonArray List(IEnumerable<JsonNode> items) => new(items.ToArray());

    static JsonObject Object(params (string, JsonNode?)[] fields) => With([], fields);

    static JsonObject With(JsonObject json, params (string Name, JsonNode? Value)[] fields)
    {
        foreach (var (name, value) in fields.Where(each => each.Value is not null))
            json[name] = value;
        return json;
    }
}
