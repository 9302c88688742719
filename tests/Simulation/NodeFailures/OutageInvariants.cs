using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Nodes;
using Orchestrator.Reconcile.Services;
using Orchestrator.Testing;

namespace Orchestrator.Simulation.NodeFailures;

/// <summary>Every workload shape, on every type of volume, through every outage.</summary>
public sealed class OutageInvariants
{
    /// <summary>A node's silence is longer than its outage by at most the time to reconnect.</summary>
    const int SlackSeconds = 3;

    public static TheoryData<VolumeType> Volumes => [.. Enum.GetValues<VolumeType>()];

    [Theory]
    [MemberData(nameof(Volumes))]
    public void No_outage_doubles_a_writer_or_stops_a_tolerating_pod_and_the_cluster_converges(VolumeType volume)
    {
        var prepared = Prepare(volume);
        var random = new Random(Cases.Seed + (int)volume);
        foreach (var outage in Outage.All)
        {
            var violations = Violations(
                new(prepared, outage, random.Next(), Current, agentsWait: true),
                outage,
                volume
            );
            Assert.True(violations.Count == 0, $"seed {Cases.Seed}, {outage}: {string.Join("; ", violations)}");
        }
    }

    [Theory]
    [InlineData(VolumeType.LocalClaim, "n2", "recreate: two writers", "compose: two writers", "rolling: stopped")]
    [InlineData(VolumeType.NfsOnce, "n2", "recreate: evicted", "job: evicted", "selector: stopped")]
    [InlineData(VolumeType.None, "s", "bare: stopped", "job: stopped", "rolling: no endpoints")]
    public void The_released_policy_breaks_them_in_a_short_cut(
        VolumeType volume,
        string victim,
        params string[] expected
    )
    {
        var outage = new Outage(["s"], [victim], Fault.Cut, 10);
        var run = new OutageRun(Prepare(volume), outage, seed: 1, ReleasedPolicy.Judge, agentsWait: false);
        Assert.Superset(expected.ToHashSet(), Violations(run, outage, volume));
    }

    [Fact]
    public void A_pod_that_asks_for_early_eviction_has_one_writer_only_because_its_agent_waits()
    {
        var outage = new Outage(["s"], [Outage.Home], Fault.Cut, 5);
        var run = new OutageRun(Prepare(VolumeType.LocalClaim), outage, seed: 1, Current, agentsWait: false);
        Assert.Equal(["impatient: two writers"], Violations(run, outage, VolumeType.LocalClaim));
    }

    static Reconcile.Plan Current(
        ClusterState state,
        Model.Nodes.Node node,
        LeaseObservation lease,
        DateTimeOffset now
    ) => NodeHealth.Judge(state, node, lease, now);

    static HashSet<string> Violations(OutageRun run, Outage outage, VolumeType volume)
    {
        HashSet<string> found = [];
        var shapes = ShapesOn(volume);
        var originals = run.Processes.ToDictionary(AppOf);
        run.RunUntil(outage.Seconds, Always);
        foreach (var shape in shapes.Where(_ => outage is { HitsOnlyHome: true, Seconds: >= 30 }))
        {
            var isDue = shape.Toleration < outage.Seconds;
            var moves =
                shape.GetsSubstitute
                || shape.HasFence
                || (isDue && !shape.IsReadWriteOnce && shape.Manifest.Kind != Pod.KindName);
            var awaitsDetach = volume == VolumeType.CsiOnce && outage.Seconds == 30;
            Require(shape, "not evicted", !isDue || !IsStored(originals[shape.Name]));
            Require(
                shape,
                "not replaced",
                !moves
                    || awaitsDetach
                    || run.Processes.Any(pod => AppOf(pod) == shape.Name && pod.Spec.NodeName != Outage.Home)
            );
        }

        run.RunUntil(outage.Seconds + 70, Always);
        run.Cluster.Advance(TimeSpan.Zero); // no reconciler has work left that nothing wakes it for
        foreach (var shape in shapes)
        {
            var stored = run.Cluster.Pods.Where(pod => AppOf(pod) == shape.Name).ToList();
            var running = run.Processes.Where(pod => AppOf(pod) == shape.Name).Select(pod => pod.Metadata.Uid);
            var isWhole = stored is [var only]
                ? only.IsReady() && IsStored(only)
                : stored is [] && shape.Manifest.Kind == Pod.KindName;
            Require(
                shape,
                "not converged",
                isWhole && running.SequenceEqual(stored.Select(pod => pod.Metadata.Uid)) && HasEndpoints(shape)
            );
        }

        return found;

        void Always()
        {
            var processes = run.Processes.ToLookup(AppOf);

            // In the shortest outage, one node alone may be late enough to lose its lease.
            var mayBeMissed = outage.HitsOnlyHome || outage.Seconds < SlackSeconds;
            foreach (var shape in shapes)
            {
                var (original, its) = (originals[shape.Name], processes[shape.Name].ToList());
                var mayBeEvicted =
                    mayBeMissed && shape.Toleration <= Math.Min(run.Elapsed, outage.Seconds + SlackSeconds);

                Require(
                    shape,
                    "two writers",
                    its.Count <= 1
                        || shape.GetsSubstitute
                        || (mayBeEvicted && !shape.HasFence && !shape.IsReadWriteOnce)
                );
                Require(shape, "evicted", mayBeEvicted || IsStored(original));
                Require(
                    shape,
                    "stopped",
                    mayBeEvicted
                        || (shape.HasFence && outage.Seconds > 5)
                        || its.Exists(pod => ReferenceEquals(pod, original))
                );
                Require(shape, "no endpoints", mayBeMissed || HasEndpoints(shape));
            }
        }

        bool IsStored(Pod pod) =>
            run.Cluster.State.Find(pod.Key) is Pod stored
            && stored.Metadata.Uid == pod.Metadata.Uid
            && !stored.IsBeingDeleted()
            && !stored.IsTerminal();

        bool HasEndpoints(WorkloadShape shape) =>
            shape.Manifest.Kind == Pod.KindName
            || run.Cluster.State.Find<EndpointSlice>(EndpointSlice.KindName, "default", $"{shape.Name}-0")!
                .Endpoints.Any(EndpointSliceReconciler.IsReady);

        void Require(WorkloadShape shape, string violation, bool holds)
        {
            if (!holds)
                found.Add($"{shape.Name}: {violation}");
        }
    }

    static string AppOf(Pod pod) => pod.Metadata.Labels.GetValueOrDefault("app") ?? pod.Name;

    static List<WorkloadShape> ShapesOn(VolumeType volume) =>
        [.. WorkloadShape.All.Select(shape => shape with { Volume = volume })];

    /// <summary>The other nodes join last, so that all pods are on one.</summary>
    static SmallCluster Prepare(VolumeType volume)
    {
        var cluster = new SmallCluster(seed: 1) { FenceSeconds = 10, PreemptsAndExplains = true };
        var client = new KubernetesClient(cluster);
        var csi = new CsiSidecars(cluster, client);
        cluster.Start(nodes: 0);
        csi.Install();
        Join(Outage.Home);
        foreach (var shape in ShapesOn(volume))
        {
            if (shape.ViaKubernetes)
                client.Apply(shape.Documents());
            else
                cluster.Apply(shape.Documents());
        }

        Assert.Equal(WorkloadShape.All.Count, cluster.Ready.Count);
        if (volume is VolumeType.CsiOnce or VolumeType.NfsOnce or VolumeType.NfsMany)
            csi.Write(
                cluster.Ready.Select(pod => new UpdateStatus(
                    pod with
                    {
                        Status = pod.Status with { MovableVolumes = true },
                    }
                ))
            );
        Join("n1");
        Join("n3");
        return cluster;

        void Join(string node)
        {
            cluster.Join(node);
            csi.Register(node);
        }
    }
}
