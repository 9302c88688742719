using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Reconcile.Evictions;
using Orchestrator.Reconcile.Nodes;

namespace Orchestrator.Reconcile.Tests.Evictions;

/// <summary>On a disk of 1,000 MiB, of which 50 should stay free. Amounts are MiB.</summary>
public sealed class DiskPressureTests
{
    static readonly Threshold Threshold = new(Signal.Disk, null, 5);

    [Fact]
    public void The_claim_that_grew_is_the_filler_and_not_a_larger_one()
    {
        var before = Sample(300, Claim("db", 600));
        var now = Sample(0, Claim("db", 610), Claim("new", 290));
        Assert.Equal("new", DiskPressure.Filler(Signal.Disk, before, now)?.Volume);
        Assert.Null(DiskPressure.Filler(Signal.Disk, before with { Unmeasured = ["new"] }, now));
    }

    [Fact]
    public void No_claim_is_blamed_for_files_of_others_or_for_staying_within_its_request()
    {
        var before = Sample(300, Claim("db", 600));
        Assert.Null(DiskPressure.Filler(Signal.Disk, before, Sample(0, Claim("db", 620))));
        Assert.Null(
            DiskPressure.Filler(Signal.Disk, before, Sample(0, Claim("db", 900) with { Requested = 900L << 20 }))
        );
    }

    [Fact]
    public void Pods_stay_when_their_eviction_would_free_too_little()
    {
        Assert.Null(DiskPressure.Victim(Threshold, Disk(49), [Pod("site", 1)]));
        Assert.Null(DiskPressure.Victim(Threshold, Disk(0), [Pod("site", 1), Pod("db", 20)]));
        Assert.Equal("db", DiskPressure.Victim(Threshold, Disk(40), [Pod("site", 1), Pod("db", 20)])?.Pod.Name);
    }

    [Fact]
    public void The_pod_that_filled_the_disk_goes_before_pods_of_lower_priority()
    {
        Assert.Equal(
            "filler",
            DiskPressure.Victim(Threshold, Disk(0), [Pod("low", 20), Pod("filler", 500, priority: 100)])?.Pod.Name
        );
        Assert.Equal(
            "low",
            DiskPressure.Victim(Threshold, Disk(0), [Pod("low", 20), Pod("a", 30, 100), Pod("b", 30, 100)])?.Pod.Name
        );
    }

    [Fact]
    public void The_condition_of_the_node_names_the_largest_users_and_is_written_once()
    {
        var summary = DiskPressure.Summary(
            Signal.Disk,
            Sample(0, Claim("data", 547)),
            [Pod("site", 1), Pod("cache", 20)]
        );
        var node = NodePressure.Told(new Node(), [NodeConditions.DiskPressure], Given.Now)!;

        node = DiskPressure.WithSummary(node, summary)!;

        Assert.Equal(
            "the node's disk is nearly full: claim default/data uses 540Mi (requested 10Mi) in /claims/data; pod default/cache uses 20Mi",
            MessageOf(node)
        );
        Assert.Null(DiskPressure.WithSummary(node, summary));
        Assert.Equal("the node's disk is nearly full", MessageOf(DiskPressure.WithSummary(node, "")!));
    }

    static string? MessageOf(Node node) => node.Status.Conditions.Find(NodeConditions.DiskPressure)?.Message;

    static Supply Disk(long free) => new(free << 20, 1000L << 20);

    static DiskSample Sample(long free, params ClaimUsage[] claims) =>
        new(new Dictionary<Signal, Supply> { [Signal.Disk] = Disk(free) }, claims);

    static ClaimUsage Claim(string name, long used) =>
        new(name, $"/claims/{name}", $"default/{name}", Requested: 10 << 20, used << 20, Inodes: 1)
        {
            Writers = [Given.Pod(name)],
        };

    static PodConsumption Pod(string name, long used, int priority = 0)
    {
        var pod = Given.Pod(name);
        return new PodConsumption(pod with { Spec = pod.Spec with { Priority = priority } }, 0, used << 20, 1, 1);
    }
}
