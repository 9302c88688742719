using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Store;
using Orchestrator.Testing;

namespace Orchestrator.ControlPlane.Tests.Store;

/// <summary>Status stays true on a full disk, or is called stale.</summary>
public sealed class ReserveTests
{
    static readonly Node Node = new()
    {
        Metadata = new ObjectMeta { Name = "n1", Uid = "n1" },
        Status = new NodeStatus
        {
            Conditions = [new Condition { Type = NodeConditions.Ready, Status = ConditionStatus.True }],
        },
    };

    [Fact]
    public async Task On_a_full_disk_nodes_report_and_users_delete_until_the_reserve_is_gone_and_then_reads_warn()
    {
        const int Reserve = 2 << 20;
        const int StatusBytes = 64 << 10;
        using var temp = new TempDirectory();
        using var disk = new SmallDisk(temp["disk"], megabytes: 16);
        var options = RaftMember.Alone(Path.Combine(disk.Path, "one")) with
        {
            LogSegmentBytes = 1 << 20,
            MinFreeBytes = 8,
            ReserveBytes = Reserve,
        };
        await using var store = await RaftMember.OpenStoreAsync(options);
        await store.WriteAsync(Command(new Create(Running("web")), new Create(Running("old"))));
        disk.Fill();

        await Assert.ThrowsAsync<DiskFullException>(() => store.WriteAsync(Command(new Create(Running("new")))));
        var epoch = Assert.IsType<Applied>(await store.WriteAsync(Command(new OpenSession(Node)))).Revision;
        Assert.IsType<Applied>(await store.WriteAsync(Command(new Delete(Running("old").Key, GraceSeconds: 0))));
        Assert.Empty(await WarningsAsync(store));

        var reports = 0;
        await Assert.ThrowsAsync<DiskFullException>(async () =>
        {
            for (; reports < 1000; reports++)
            {
                var pod = Running("web", message: $"{reports}".PadRight(StatusBytes));
                var report = Command(new UpdateStatus(pod)) with
                {
                    Fence = new Fence { Session = new NodeSession("n1", epoch) },
                };
                Assert.IsType<Applied>(await store.WriteAsync(report));
            }
        });
        Assert.InRange(reports * StatusBytes, Reserve * 3 / 4, Reserve * 2);
        Assert.Contains(
            "the leader's disk is full",
            Assert.Single(await WarningsAsync(store)),
            StringComparison.Ordinal
        );

        disk.Resize(megabytes: 16);
        await store.WriteAsync(Command(new OpenSession(Node)));
        Assert.Equal(
            Reserve,
            new DirectoryInfo(Path.Combine(options.DataDirectory, "reserve")).GetFiles().Sum(file => file.Length)
        );
    }

    [Fact]
    public async Task Running_pods_of_a_node_that_is_not_ready_come_with_a_warning()
    {
        await using var store = await ScriptedLog.OpenStoreAsync(100);
        await store.WriteAsync(Command(new Create(Running("web")), new Create(Node)));
        Assert.Empty(await WarningsAsync(store));

        await store.WriteAsync(Command(new UpdateStatus(Node with { Status = new NodeStatus() })));

        Assert.StartsWith(
            "status may be stale: pods on n1 ",
            Assert.Single(await WarningsAsync(store)),
            StringComparison.Ordinal
        );
    }

    static async Task<List<string>> WarningsAsync(ClusterStore store)
    {
        var api = DirectCall.ApiOver(store);
        var call = new DirectCall();
        await api.List(new ListRequest { Kind = Pod.KindName }, call);
        return [.. call.ResponseTrailers.GetAll(ResponseWarnings.Trailer).Select(entry => entry.Value)];
    }

    static Pod Running(string name, string? message = null) =>
        new()
        {
            Metadata = new ObjectMeta
            {
                Name = name,
                Namespace = "default",
                Uid = name,
            },
            Spec = new PodSpec { NodeName = "n1" },
            Status = new PodStatus { Phase = PodPhase.Running, Message = message },
        };

    static Command Command(params Operation[] operations) =>
        new(Guid.NewGuid().ToString(), DateTimeOffset.UnixEpoch, "test") { Operations = operations };
}
