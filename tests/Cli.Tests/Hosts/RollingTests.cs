using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.Storage;

namespace Orchestrator.Cli.Tests.Hosts;

public sealed class RollingTests
{
    [Fact]
    public async Task A_failed_upgrade_touches_no_second_host_and_can_go_back_until_the_last_server()
    {
        var work = await Workstation.WithClusterAsync();
        work.Hosts.Broken = "2";
        await Workstation.FailsAsync("(?s)stopped at s2.*To go on.*while s1 still has 1.*--rollback", () =>
            work.UpgradeAsync("2")
        );
        await Workstation.FailsAsync("stopped at s2", () => work.UpgradeAsync("2"));
        await Workstation.FailsAsync("stopped at s3.*server s2", () => work.UpgradeAsync("2", only: "s3"));
        Assert.Equal(["s2"], work.Did("install"));
        await work.RejectsAsync("add --rollback", () => work.UpgradeAsync("1"));
        await work.RejectsAsync("servers are upgraded first", () => work.UpgradeAsync("3", only: "a4"));
        await work.UpgradeAsync("1", rollback: true);
        await work.UpgradeAsync("3");
        Assert.Equal(["s2", "s2", "s3", "s1", "a4"], work.Did("install"));
        await work.RejectsAsync("no server has 1 any more.*restore", () => work.UpgradeAsync("1", rollback: true));
        work.Names = ["s1", "s2"];
        await work.RejectsAsync("s3 must be in the file", () => work.UpgradeAsync("4"));
    }

    [Fact]
    public async Task An_upgrade_stops_at_a_workload_that_it_broke_also_when_run_again()
    {
        var work = await Workstation.WithClusterAsync();
        work.Hosts.Objects.Add(PodOf("web"));
        work.Hosts.OnInstall = () => work.Hosts.Objects[0] = PodOf("web") with { Status = new() };
        await Workstation.FailsAsync("stopped at s2.*default/web has 0 of 1 pods ready", () => work.UpgradeAsync("2"));
        await Workstation.FailsAsync("--allow-degraded", () => work.UpgradeAsync("2"));
        Assert.Equal(["s2"], work.Did("install"));
        work.AllowDegraded = true;
        await work.UpgradeAsync("2");
        Assert.Equal(4, work.Did("install").Count());
    }

    [Fact]
    public async Task An_upgrade_that_skips_a_release_is_rejected()
    {
        Workstation work = new();
        await work.UpAsync("0.3.0");
        await work.RejectsAsync("s1 runs 0.3.0.*Upgrade all machines to 0.4 first", () => work.UpgradeAsync("2"));
    }

    [Fact]
    public async Task An_upgrade_stops_when_a_pod_restarts()
    {
        var (work, pod) = (await Workstation.WithClusterAsync(), PodOf("web"));
        work.Hosts.Objects.Add(pod);
        work.Hosts.OnInstall = () =>
            work.Hosts.Objects[0] = pod with
            {
                Status = pod.Status with { ContainerStatuses = [new() { Name = "main", RestartCount = 1 }] },
            };
        await Workstation.FailsAsync("stopped at s2: pod default/web has restarted", () => work.UpgradeAsync("2"));
    }

    [Fact]
    public async Task A_reboot_evicts_only_what_can_move_and_keeps_budgets_for_the_rest()
    {
        var work = await Workstation.WithClusterAsync();
        PodDisruptionBudget budget = new()
        {
            Metadata = Meta("db"),
            Spec = new() { Selector = new() { MatchLabels = Meta("db").Labels } },
        };
        work.Hosts.Objects.AddRange(
            budget,
            new PersistentVolumeClaim
            {
                Metadata = Meta("data") with
                {
                    Annotations = new Dictionary<string, string> { [PersistentVolumeClaim.NodeAnnotation] = "s2" },
                },
                Spec = new() { VolumeName = "pvc-1" },
            },
            PodOf(
                "db",
                new()
                {
                    Volumes =
                    [
                        new()
                        {
                            Name = "data",
                            PersistentVolumeClaim = new() { ClaimName = "data" },
                        },
                    ],
                }
            ),
            PodOf("cache", new() { Volumes = [new() { Name = "tmp", EmptyDir = new() }] }),
            PodOf("pinned", new() { NodeSelector = Meta("gpu").Labels }),
            PodOf("bare") with
            {
                Metadata = Meta("bare"),
            },
            PodOf("daemon", owner: "DaemonSet"),
            PodOf("web")
        );
        await work.RejectsAsync("default/cache; allow that with --delete-emptydir-data", () => work.RebootAsync());
        await Workstation.FailsAsync("budget default/db does not allow stopping default/db", () =>
            work.RebootAsync(new(DeletesEmptyDirData: true))
        );
        Assert.Equal(["progress"], work.Hosts.Effects);
        work.Hosts.Objects[0] = budget with { Status = new() { DisruptionsAllowed = 1 } };
        await work.RebootAsync(new(DeletesEmptyDirData: true));
        Assert.Equal(["cache web"], work.Did("evict"));
    }

    [Fact]
    public async Task A_reboot_first_switches_replicated_claims_unless_it_does_not_drain()
    {
        var work = await Workstation.WithClusterAsync();
        work.Hosts.Objects.AddRange(
            new PersistentVolumeClaim { Metadata = Meta("data") }.On("pvc-1", "s2"),
            new PersistentVolume
            {
                Metadata = new()
                {
                    Name = "pvc-2",
                    Annotations = new Dictionary<string, string> { [VolumeAnnotations.StandbyOf] = "pvc-1" },
                },
            }
        );

        await work.RebootAsync(new(Drains: false));
        Assert.Empty(work.Did("switch"));
        await work.RebootAsync();

        Assert.Equal(["volumes s2"], work.Did("switch"));
        Assert.True(work.Hosts.Effects.IndexOf("switch volumes s2") < work.Hosts.Effects.LastIndexOf("reboot s2"));
    }

    [Fact]
    public async Task A_reboot_stops_at_a_host_whose_boot_id_stays()
    {
        var work = await Workstation.WithClusterAsync();
        work.Hosts["s2"].IgnoresReboot = true;
        await Workstation.FailsAsync("stopped at s2.*boot id has not changed", () => work.RebootAsync());
        Assert.Equal(["s2"], work.Did("reboot"));
    }

    [Fact]
    public async Task The_plan_names_the_pods_that_a_slow_restart_would_fence()
    {
        var work = await Workstation.WithClusterAsync();
        work.Hosts.Objects.AddRange(PodOf("queue", owner: "StatefulSet"), PodOf("web"));
        await work.UpgradeAsync("2", only: "s3");
        Assert.DoesNotMatch("failover", work.Output.ToString());
        await work.UpgradeAsync("2");
        Assert.Matches("automatic failover.*: default/queue\n", work.Output.ToString());
    }

    static ObjectMeta Meta(string name) =>
        new()
        {
            Name = name,
            Namespace = "default",
            Uid = name,
            Labels = new Dictionary<string, string> { ["app"] = name },
        };

    static Pod PodOf(string name, PodSpec? spec = null, string owner = "ReplicaSet") =>
        new()
        {
            Metadata = Meta(name) with
            {
                OwnerReferences =
                [
                    new()
                    {
                        ApiVersion = "apps/v1",
                        Kind = owner,
                        Name = name,
                        Uid = "owner",
                        Controller = true,
                    },
                ],
            },
            Spec = (spec ?? new()) with { NodeName = "s2" },
            Status = new() { Conditions = [new() { Type = "Ready", Status = ConditionStatus.True }] },
        };
}
