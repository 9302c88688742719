using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Machine;
using Orchestrator.NodeAgent.Metrics;
using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeAgent.Pods;
using Orchestrator.Reconcile.Pods;

namespace Orchestrator.NodeAgent.Kubelet;

sealed record ContainerSnapshot(Container Spec, ContainerFacts Facts, CgroupStats Cgroup)
{
    /// <summary>Those in force, which differ from the spec during a resize.</summary>
    public ResourceRequirements Resources => Facts.Config?.Resources ?? Spec.Resources;

    /// <summary>0 for none.</summary>
    public long MemoryLimit => Resources.Limits.GetValueOrDefault(ResourceNames.Memory).Units;
}

/// <param name="Containers">The running ones.</param>
sealed record PodSnapshot(
    string Uid,
    Pod Pod,
    CgroupStats Cgroup,
    IReadOnlyList<ContainerSnapshot> Containers,
    IReadOnlyList<InterfaceCounters> Interfaces
);

/// <summary>The counters of the node and its pods at one moment.</summary>
/// <param name="AllPods">Null before the node's first container.</param>
sealed record NodeSnapshot(
    DateTimeOffset Time,
    CgroupStats Root,
    CgroupStats? AllPods,
    IReadOnlyList<PodSnapshot> Pods,
    IReadOnlyList<InterfaceCounters> Interfaces
)
{
    public IEnumerable<CgroupStats> Cgroups =>
        Pods.SelectMany(pod => pod.Containers.Select(each => each.Cgroup).Append(pod.Cgroup))
            .Append(Root)
            .Append(AllPods)
            .OfType<CgroupStats>();

    public static NodeSnapshot Take(NodeAgentOptions options, IReadOnlyList<PodRunner> runners, DateTimeOffset now)
    {
        var ofPods = runners.Select(each => NodeNetwork.InterfaceName(each.Uid)).ToHashSet();
        var interfaces = new NetworkNamespace(options.NetworkNamespace).Run(() =>
            InterfacesIn(InterfaceCounters.OwnFile)
        );
        return new(
            now,
            CgroupStats.OfMachine(),
            Read(options.CgroupRoot),
            [.. Newest(runners).Select(each => Take(options, each)).OfType<PodSnapshot>()],
            [.. interfaces.Where(each => !ofPods.Contains(each.Name))]
        );
    }

    /// <summary>A pod may overlap with its predecessor of the same name, and their series would collide.</summary>
    static IEnumerable<PodRunner> Newest(IEnumerable<PodRunner> runners) =>
        runners.OrderByDescending(each => each.Facts.AcceptedAt).DistinctBy(each => each.Pod.Key);

    static PodSnapshot? Take(NodeAgentOptions options, PodRunner runner)
    {
        var (pod, facts) = (runner.Reported, runner.Facts);
        if (!facts.IsSetUp || Read($"{options.CgroupRoot}/{runner.Uid}") is not { } cgroup)
            return null;
        List<ContainerSnapshot> containers =
        [
            .. from container in pod.Spec.AllContainers()
            where facts.Of(container.Name).Stage == ContainerStage.Running
            let own = Read(options.CgroupOf(runner.Uid, container.Name))
            where own is not null
            select new ContainerSnapshot(container, facts.Of(container.Name), own),
        ];

        // Through a process, which works with every network plugin and runtime.
        var interfaces = containers
            .SelectMany(each => pod.Spec.HostNetwork ? [] : each.Cgroup.Processes.Take(1))
            .Select(process => InterfacesIn($"/proc/{process}/net/dev"))
            .FirstOrDefault(found => found.Count > 0);
        return new(runner.Uid, pod, cgroup, containers, interfaces ?? []);
    }

    static CgroupStats? Read(string path) => CgroupStats.Read(CgroupConsumption.Mount, path);

    static List<InterfaceCounters> InterfacesIn(string file) =>
        [.. InterfaceCounters.In(KernelTable.Read(file).Lines).Where(each => each.Name != "lo")];
}
