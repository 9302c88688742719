using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Provisioning;

/// <summary>Which pods leave a node before its reboot. The others stop with the machine, and return with their volumes.</summary>
public sealed record RebootPolicy(bool Drains = true, bool DeletesEmptyDirData = false)
{
    public static bool HasCordoned(ClusterFacts cluster, Host host) =>
        cluster.FindNode(host.Name) is { Spec.Unschedulable: true } node
        && node.Metadata.Annotations.ContainsKey(Node.RebootCordonAnnotation);

    public static bool HasStandbyElsewhere(ClusterFacts cluster, Host host) =>
        cluster
            .State.All<PersistentVolumeClaim>(PersistentVolumeClaim.KindName)
            .Any(claim => claim.NodeName() == host.Name && HasStandby(cluster, claim));

    public IEnumerable<Pod> Leaving(ClusterFacts cluster, Host host) =>
        PodsOn(cluster, host).Where(pod => WhyItStays(cluster, pod) is null);

    /// <summary>Pods that stay are not evicted, so nothing else checks their disruption budgets.</summary>
    public string? BudgetGate(ClusterFacts cluster, Host host)
    {
        var stopping = PodsOn(cluster, host)
            .Where(pod => pod.IsReady() && WhyItStays(cluster, pod) is not null)
            .ToList();
        return
            cluster
                .State.All<PodDisruptionBudget>(PodDisruptionBudget.KindName)
                .FirstOrDefault(each => stopping.Count(each.Covers) > (each.Status.DisruptionsAllowed ?? 0))
                is { } budget
            ? $"the disruption budget {budget.Namespace}/{budget.Name} does not allow stopping {Names(stopping.Where(budget.Covers))}"
            : null;
    }

    public string? DataLoss(ClusterFacts cluster, Host host) =>
        !DeletesEmptyDirData
        && Leaving(cluster, host).Where(pod => ScratchData.LossOf(pod) is not null).ToList() is [_, ..] pods
            ? $"a drain deletes the temporary volumes of {Names(pods)}; allow that with --delete-emptydir-data, or use --no-drain"
            : null;

    internal IEnumerable<string> Warnings(ClusterFacts cluster, Host host) =>
        from same in PodsOn(cluster, host)
            .Where(pod => !FollowsStandby(cluster, pod))
            .GroupBy(pod => WhyItStays(cluster, pod))
        where same.Key is not null
        select $"down while {host.Name} reboots ({same.Key}): {Names(same)}";

    string? WhyItStays(ClusterFacts cluster, Pod pod) =>
        !Drains ? "--no-drain"
        : pod.Metadata.Controller() is null ? "no controller"
        : HasLocalData(cluster, pod) ? "local volume"
        : !cluster.Nodes.Any(node => node.Name != pod.Spec.NodeName && Fits(cluster, pod, node)) ? "no other node fits"
        : null;

    /// <summary>It is not evicted: the switch of its claims restarts it.</summary>
    bool FollowsStandby(ClusterFacts cluster, Pod pod) =>
        Drains
        && pod.Metadata.Controller() is not null
        && ClaimsOf(cluster, pod).Where(claim => claim.NodeName() is not null).ToList() is [_, ..] local
        && local.TrueForAll(claim => HasStandby(cluster, claim));

    static bool HasStandby(ClusterFacts cluster, PersistentVolumeClaim claim) =>
        cluster
            .State.All<PersistentVolume>(PersistentVolume.KindName)
            .Any(each => each.IsStandby() && each.Annotation(VolumeAnnotations.StandbyOf) == claim.Spec.VolumeName);

    static IEnumerable<Pod> PodsOn(ClusterFacts cluster, Host host) =>
        cluster
            .State.PodsOn(host.Name)
            .Where(pod => !pod.IsTerminal() && pod.Metadata.Controller()?.Kind != DaemonSet.KindName);

    static bool HasLocalData(ClusterFacts cluster, Pod pod) =>
        ClaimsOf(cluster, pod).Any(claim => claim.NodeName() is not null) || pod.Spec.HasWritableHostPath();

    static IEnumerable<PersistentVolumeClaim> ClaimsOf(ClusterFacts cluster, Pod pod) =>
        pod.Spec.Claims(pod.Namespace).Select(cluster.State.Find).OfType<PersistentVolumeClaim>();

    static bool Fits(ClusterFacts cluster, Pod pod, Node node) =>
        (!node.Spec.Unschedulable || node.Metadata.Annotations.ContainsKey(Node.RebootCordonAnnotation))
        && pod.Spec.MatchesNode(node)
        && cluster.Images.All(image => image.RunsOn(node) || pod.Spec.Images().All(each => each.Name != image.Name))
        && ClaimsOf(cluster, pod)
            .All(claim =>
                cluster
                    .State.Find<PersistentVolume>(PersistentVolume.KindName, "", claim.Spec.VolumeName ?? "")
                    ?.IsOn(node) != false
            );

    static string Names(IEnumerable<Pod> pods) => string.Join(", ", pods.Select(pod => $"{pod.Namespace}/{pod.Name}"));
}
