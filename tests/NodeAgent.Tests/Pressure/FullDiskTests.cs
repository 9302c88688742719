using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Storage;
using Orchestrator.NodeAgent.Journal;
using Orchestrator.NodeAgent.Tests.Machine;
using Orchestrator.NodeAgent.Tests.Volumes;
using Orchestrator.NodeAgent.Volumes;
using Orchestrator.Testing;

namespace Orchestrator.NodeAgent.Tests.Pressure;

/// <summary>An agent whose data directory is a small filesystem that fills up.</summary>
public sealed class FullDiskTests
{
    [Fact]
    public async Task The_pod_whose_claim_fills_the_disk_is_evicted_and_its_neighbour_stays()
    {
        using TemporaryDirectory disk = new();
        VolumeStore.MountMemory(disk.Path, "size=48m");
        await using var agent = await RunningAgent.StartAsync(options =>
            options with
            {
                DataDirectory = disk["agent"],
                EvictionHard = "nodefs.available<5%",
            }
        );
        Claims.Tell(agent, VolumeUsage.Unused);
        var site = RunningAgent.Shell("echo serving; exec sleep 1000");
        agent.Control.Want(site);
        await agent.Control.UntilAsync(site, s => s.Phase == PodPhase.Running, "the neighbour's start");
        await agent.UntilLogAsync(site, text => text == "serving\n", "its first line");

        var filler = Claims.Mounting("dd if=/dev/zero of=/data/fill bs=1M; exec sleep 1000");
        agent.Control.Want(filler);

        var evicted = await agent.Control.UntilAsync(
            filler,
            s => s.ContainerStatuses is [{ State.Terminated: not null }],
            "the eviction"
        );
        Assert.Equal("Evicted", evicted.Reason);
        Assert.Matches(@"claim default/data uses \d+Mi \(requested 1Mi\) in .*/claims/pvc-1\.", evicted.Message);
        await Eventually.HoldsAsync(
            () => agent.Control.Pressures.Contains(NodeConditions.DiskPressure),
            "disk pressure"
        );
        Assert.Equal(("serving\n", ""), await agent.LogsAsync(site));
        Assert.Equal(PodPhase.Running, agent.Control.StatusOf(site)!.Phase);
        Assert.DoesNotContain("can't be written", agent.Log, StringComparison.Ordinal);
    }

    [Fact]
    public void The_journal_writes_on_a_full_disk_and_its_reserve_is_refilled_afterwards()
    {
        using TemporaryDirectory disk = new();
        VolumeStore.MountMemory(disk.Path, "size=12m");
        var reserve = PodJournal.ReserveIn(disk["pods"]);
        PodJournal journal = new(disk["pods"], reserve);
        reserve.Refill();
        var free = new DriveInfo(disk.Path).AvailableFreeSpace;
        File.WriteAllBytes(disk["fill"], new byte[free]);
        Assert.Throws<IOException>(() => new PodJournal(disk["pods"]).Save("uid", "entry"u8));

        journal.Save("uid", "entry"u8);

        Assert.Equal("entry\n", File.ReadAllText(disk["pods/uid.json"]));
        journal.Forget("uid");
        File.Delete(disk["fill"]);
        reserve.Refill();
        Assert.Equal(free, new DriveInfo(disk.Path).AvailableFreeSpace);
    }
}
