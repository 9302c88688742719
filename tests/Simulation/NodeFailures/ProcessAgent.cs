using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Reconcile.Csi;
using Orchestrator.Reconcile.Nodes;

namespace Orchestrator.Simulation.NodeFailures;

/// <summary>An agent whose processes exist apart from the store: they run on while it is cut off, and are slow to stop.</summary>
/// <param name="waitsForPredecessors">Whether it keeps a pod off a claim that a terminating one still uses.</param>
sealed class ProcessAgent(SmallCluster cluster, string node, bool waitsForPredecessors)
{
    const int StopSeconds = 8;

    /// <summary>From the last acknowledged heartbeat: the lease, the shortest fence delay, and the time until SIGKILL.</summary>
    const int FenceSeconds = 3 + 5 + 3;

    readonly Dictionary<Pod, DateTimeOffset> _stopping = new(ReferenceEqualityComparer.Instance);
    DateTimeOffset _acknowledged = cluster.Now;

    /// <summary>Each as its pod was at its start.</summary>
    public List<Pod> Processes { get; } = [.. cluster.State.PodsOn(node)];

    public void Tick(bool isConnected)
    {
        Processes.RemoveAll(pod => _stopping.TryGetValue(pod, out var end) && end <= cluster.Now);
        if ((cluster.Now - _acknowledged).TotalSeconds >= FenceSeconds)
            Processes.RemoveAll(pod => Fencing.RunsAtMostOnce(pod) && Fencing.CanMove(pod));
        if (!isConnected || NodeHealth.IsSilent(cluster.NodeNamed(node)))
            return;
        _acknowledged = cluster.Now;
        var pods = cluster.State.PodsOn(node).ToList();
        foreach (
            var process in Processes.Where(each => !pods.Exists(pod => IsSame(pod, each) && !pod.IsBeingDeleted()))
        )
            _stopping.TryAdd(process, cluster.Now.AddSeconds(StopSeconds));
        foreach (var pod in pods.Where(pod => !pod.AwaitsFinalizers() && !Processes.Exists(each => IsSame(pod, each))))
        {
            if (pod.IsBeingDeleted())
                cluster.Write(new Delete(pod.Key, pod.Metadata.Uid, GraceSeconds: 0));
            else if (!pod.IsTerminal() && IsAttached(pod) && !(waitsForPredecessors && HasPredecessor(pod)))
                Processes.Add(cluster.ReportStarted(pod));
        }

        if (!Processes.Exists(_stopping.ContainsKey))
            ReleaseVolumes();
    }

    static bool IsSame(Pod left, Pod right) => left.Metadata.Uid == right.Metadata.Uid;

    bool HasPredecessor(Pod pod) =>
        Processes.Exists(each => _stopping.ContainsKey(each) && each.Claims().Intersect(pod.Claims()).Any());

    bool IsAttached(Pod pod) =>
        ExternalStorage
            .VolumesOf(pod, cluster.State)
            .All(volume =>
                VolumeAttachment.AttacherOf(volume, cluster.State.Find) is not { } attacher
                || cluster.State.Find(VolumeAttachment.KeyOf(volume, attacher, node)) is not null
            );

    void ReleaseVolumes()
    {
        foreach (
            var each in cluster
                .State.All<Resource>(VolumeAttachment.StorageName)
                .Where(each => new VolumeAttachment(each).State == VolumeAttachment.Releasing)
        )
        {
            if (
                NodeStorage.Released(cluster.State, node, each.Name, each.Metadata.Revision()).ToList()
                is [_, ..] released
            )
                cluster.Write(released);
        }
    }
}
