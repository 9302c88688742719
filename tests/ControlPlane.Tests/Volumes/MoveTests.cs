using Orchestrator.ControlPlane.Controllers;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Reconcile.Volumes.Moves;
using Orchestrator.Testing;
using Phase = Orchestrator.Model.Storage.Operations.VolumeOperationPhase;

namespace Orchestrator.ControlPlane.Tests.Volumes;

public sealed class MoveTests
{
    const string ToN2 = "{'claimName':'data','node':'n2'}";

    /// <summary>Every write of the leader, before and after, and every frame of an agent in an undisturbed move.</summary>
    static readonly Lazy<Task<List<(string Name, int Earlier)>>> Failpoints = new(async () =>
    {
        await using VolumeWorld world = new();
        List<string> steps = [];
        world.OnStep = steps.Add;
        var move = world.Start(VolumeMove.KindName, ToN2);
        world.Elect();
        await world.SettleAsync(move);
        string[] expected =
        [
            "n2: Receive receives",
            "n1: Send sends Data",
            "leader: after Stopping",
            "leader: before Switched",
            "leader: after Switched",
            "n2: Confirm starts",
        ];
        Assert.Empty(expected.Except(steps));
        return [.. steps.Select((name, index) => (name, steps.Take(index).Count(each => each == name)))];
    });

    [Fact]
    public async Task More_leader_changes_than_a_move_has_attempts_use_up_none()
    {
        await using VolumeWorld world = new();
        var move = world.Start(VolumeMove.KindName, ToN2);
        var copies = 0;
        world.OnStep = step =>
        {
            if (step == "leader: after Copying" && ++copies <= 9)
                world.Elect();
        };
        world.Elect();

        var status = await world.SettleAsync(move);

        Assert.True(copies > 9);
        Assert.Equal((Phase.Succeeded, 1), (status?.Phase, status?.Attempts));
        AssertOneCopy(world, "n2");
    }

    [Fact]
    public async Task A_move_takes_all_claims_of_the_pod_and_restarts_it_once()
    {
        await using VolumeWorld world = new();
        var move = world.Start(VolumeMove.KindName, "{'claimName':'wal'}");
        world.Elect();

        var status = await world.SettleAsync(move);

        Assert.Equal((Phase.Succeeded, "n1", "n2"), (status?.Phase, status?.SourceNode, status?.Node));
        Assert.Equal(("n2", 2), (world.Database?.Spec.NodeName, world.Starts));
        Assert.Contains("clean shutdown", world.Rows, StringComparison.Ordinal);
        Assert.All(world.Volumes, volume =>
            Assert.Equal(ReclaimPolicy.Retain, volume.Spec.PersistentVolumeReclaimPolicy)
        );
        AssertOneCopy(world, "n2");
    }

    [Theory]
    [InlineData("leader", 0)]
    [InlineData("n1", 1)]
    [InlineData("n2", 2)]
    [InlineData("cancel", 3)]
    public async Task Whatever_is_killed_at_whichever_step_one_complete_copy_is_in_force(string victim, int row)
    {
        foreach (var (name, earlier) in Cases.Share(await Failpoints.Value, row, rows: 4))
        {
            await using VolumeWorld world = new();
            var move = world.Start(VolumeMove.KindName, ToN2);
            var steps = 0;
            world.OnStep = step =>
            {
                if (step != name || steps++ != earlier)
                    return;
                if (victim == "leader")
                    world.Elect();
                else if (victim == "cancel")
                    world.Write(new Delete(move));
                else
                    world.Agents[victim].Kill();
            };
            world.Elect();

            var status = await world.SettleAsync(move);

            var node = world.Claim("data").NodeName()!;
            Assert.Equal(node, world.Database?.Spec.NodeName);
            Assert.True(status is null or { Phase: Phase.Succeeded }, $"at {name} {earlier}: {status?.Message}");
            // Cancelled between the switch and its confirmation, the old copies are kept.
            if (status is null && world.Volumes.Count() == 4)
                Assert.Equal(("n2", 2), (node, Directory.GetDirectories(world.Agents["n1"].Claims).Length));
            else
                AssertOneCopy(world, status is null ? node : "n2");
        }
    }

    [Fact]
    public async Task A_target_with_too_little_space_is_rejected_before_anything_stops()
    {
        await using VolumeWorld world = new(targetEviction: "nodefs.available<1Pi");

        var status = await FailsAsync(world, ToN2);

        Assert.Contains("not enough disk space", status.Message, StringComparison.Ordinal);
        Assert.Equal(1, world.Starts);
    }

    [Theory]
    [InlineData("{'claimName':'data','node':'n9'}", "there is no node n9")]
    [InlineData("{'claimName':'other'}", "there is no claim other")]
    public async Task What_does_not_exist_is_named(string spec, string message)
    {
        await using VolumeWorld world = new();
        Assert.Contains(message, (await FailsAsync(world, spec)).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("leader: before Pending")]
    [InlineData("n1: Send starts")]
    public async Task A_target_without_room_for_the_pod_is_rejected_before_it_stops(string when)
    {
        await using VolumeWorld world = new();
        Once(world, when, () =>
            world.Put(
                "{'apiVersion':'v1','kind':'Pod','metadata':{'name':'big','namespace':'shop'},'spec':{'nodeName':'n2',"
                    + "'containers':[{'name':'c','image':'i','resources':{'requests':{'cpu':'2'}}}]}}"
            )
        );

        var status = await FailsAsync(world, ToN2);

        Assert.Contains("pod db could not run there: n2:", status.Message, StringComparison.Ordinal);
        Assert.Equal(1, world.Starts);
    }

    [Fact]
    public async Task A_copy_that_differs_fails_the_move_and_the_pod_returns_to_its_node()
    {
        await using VolumeWorld world = new();
        Once(world, "leader: after Finalizing", () =>
            File.WriteAllText(Path.Combine(Directory.GetDirectories(world.Agents["n2"].Claims)[0], "data", "stray"), "")
        );

        var status = await FailsAsync(world, ToN2);

        Assert.Contains("verification failed", status.Message, StringComparison.Ordinal);
        Assert.Equal(("n1", 2), (world.Database?.Spec.NodeName, world.Starts));
    }

    [Fact]
    public async Task The_old_copy_is_kept_if_the_target_does_not_confirm()
    {
        await using VolumeWorld world = new();
        var old = world.PathOf("data");
        Once(world, "n2: Confirm starts", () =>
        {
            world.Rows = null;
            Directory.Delete(world.PathOf("data"), recursive: true);
        });
        var move = world.Start(VolumeMove.KindName, ToN2);
        world.Elect();

        var status = await world.SettleAsync(move);

        Assert.Equal(Phase.Failed, status?.Phase);
        Assert.Contains($"kept in volume {Path.GetFileName(old)}", status?.Message, StringComparison.Ordinal);
        Assert.Contains(
            "clean shutdown",
            await File.ReadAllTextAsync(Path.Combine(old, "rows")),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_node_that_stops_being_ready_releases_the_pod_and_the_move_goes_on_when_it_is_back()
    {
        await using VolumeWorld world = new();
        var target = world.State.Find<Node>(Node.KindName, "", "n2")!;
        target = target with { Metadata = target.Metadata.Unversioned() };
        Once(world, "leader: after Finalizing", () =>
        {
            world.Write(new UpdateStatus(target with { Status = target.Status with { Conditions = [] } }));
            world.Agents["n2"].Kill();
        });
        var move = world.Start(VolumeMove.KindName, ToN2);
        world.Elect();
        var settled = world.SettleAsync(move);

        await Eventually.HoldsAsync(() => world.Starts == 2, "the pod to start again");
        Assert.Equal("n1", world.Database?.Spec.NodeName);
        world.Write(new UpdateStatus(target));

        Assert.Equal((Phase.Succeeded, 2), ((await settled)?.Phase, world.Status(move)?.Attempts));
    }

    [Theory]
    [InlineData("n1", ToN2)]
    [InlineData("n2", ToN2)]
    [InlineData("n2", "{'claimName':'data'}")]
    public async Task A_node_that_has_just_gone_silent_is_waited_for(string node, string spec)
    {
        await using VolumeWorld world = new();
        var ready = Silence(world, node, DateTimeOffset.UtcNow);
        var move = world.Start(VolumeMove.KindName, spec);
        world.Elect();

        await Eventually.HoldsAsync(() => world.Status(move)?.Message is not null, "the move to wait");
        Assert.Equal($"waiting for node {node}, which is not ready", world.Status(move)?.Message);
        world.Write(new UpdateStatus(ready));

        Assert.Equal((Phase.Succeeded, 1), ((await world.SettleAsync(move))?.Phase, world.Status(move)?.Attempts));
    }

    [Fact]
    public async Task A_node_that_is_lost_fails_the_move_without_a_wait()
    {
        await using VolumeWorld world = new();
        Silence(world, "n2", DateTimeOffset.UtcNow.AddHours(-1));
        List<string> steps = [];
        world.OnStep = steps.Add;

        Assert.Equal("node n2 is not ready", (await FailsAsync(world, ToN2)).Message);

        Assert.Single(steps, "leader: after Pending");
    }

    [Fact]
    public async Task A_store_restored_to_the_middle_of_a_move_can_not_delete_the_copy_that_is_in_use()
    {
        await using VolumeWorld world = new();
        List<PersistentVolume> incoming = [];
        Once(world, "leader: after Copying", () => incoming.AddRange(world.Volumes.Where(VolumeSwitch.IsIncoming)));
        var move = world.Start(VolumeMove.KindName, ToN2);
        world.Elect();
        await world.SettleAsync(move);

        await Assert.ThrowsAsync<InvalidOperationException>(() =>
            world.Agents["n2"].DiscardAsync(ReclaimLoop.RequestFor(incoming[0]))
        );

        AssertOneCopy(world, "n2");
    }

    [Fact]
    public async Task A_disruption_budget_holds_the_stop_back()
    {
        await using VolumeWorld world = new();
        var pod = world.Database!;
        world.Write(
            new UpdateStatus(
                pod with
                {
                    Status = new()
                    {
                        Phase = Model.Pods.PodPhase.Running,
                        Conditions = [new() { Type = "Ready", Status = Model.Meta.ConditionStatus.True }],
                    },
                }
            )
        );
        var budget = world.Put(
            "{'apiVersion':'policy/v1','kind':'PodDisruptionBudget','metadata':{'name':'db','namespace':'shop'},'spec':{'minAvailable':1,'selector':{}}}"
        );
        var move = world.Start(VolumeMove.KindName, ToN2);
        world.Elect();

        await Eventually.HoldsAsync(
            () => world.Status(move)?.Message?.Contains("PodDisruptionBudget", StringComparison.Ordinal) == true,
            "the move to wait"
        );
        Assert.Equal(pod.Metadata.Uid, world.Database?.Metadata.Uid);
        world.Write(new Delete(budget.Key));

        Assert.Equal(Phase.Succeeded, (await world.SettleAsync(move))?.Phase);
    }

    /// <returns>The node as it was.</returns>
    static Node Silence(VolumeWorld world, string name, DateTimeOffset since)
    {
        var node = world.State.All<Node>(Node.KindName).Single(each => each.Name == name);
        node = node with { Metadata = node.Metadata.Unversioned() };
        var unknown = node.Status.Conditions.Single() with
        {
            Status = Model.Meta.ConditionStatus.Unknown,
            LastTransitionTime = since,
        };
        world.Write(new UpdateStatus(node with { Status = node.Status with { Conditions = [unknown] } }));
        return node;
    }

    static void Once(VolumeWorld world, string when, Action act) =>
        world.OnStep = step =>
        {
            if (step != when)
                return;
            world.OnStep = _ => { };
            act();
        };

    static async Task<VolumeOperationStatus> FailsAsync(VolumeWorld world, string spec)
    {
        var move = world.Start(VolumeMove.KindName, spec);
        world.Elect();
        var status = await world.SettleAsync(move);
        Assert.Equal(Phase.Failed, status?.Phase);
        AssertOneCopy(world, "n1");
        return status!;
    }

    static void AssertOneCopy(VolumeWorld world, string node)
    {
        Assert.Equal([node, node], world.Volumes.Select(volume => volume.NodeName()));
        Assert.Equal(
            VolumeWorld.ClaimNames.Select(world.PathOf).Order(),
            world.Agents.Values.SelectMany(agent => Directory.GetFileSystemEntries(agent.Claims, "*pvc-*")).Order()
        );
    }
}
