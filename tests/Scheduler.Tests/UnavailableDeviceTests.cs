using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Values;

namespace Orchestrator.Scheduler.Tests;

public sealed class UnavailableDeviceTests
{
    const int Count = 4;

    [Theory]
    [InlineData(1000)]
    [InlineData(500)]
    public void Exactly_the_healthy_free_devices_are_handed_out(int share)
    {
        foreach (var unavailable in Subsets())
        foreach (var held in Subsets())
        {
            var pending = Enumerable.Range(0, 10).Select(i => Requesting($"new{i}", share));
            var state = StateOf(unavailable, [.. held.Select(number => Holder(number, share)), .. pending]);

            var given = Placement
                .Decide(state, Placement.Pending(state))
                .OfType<Placed>()
                .SelectMany(each => each.Devices);

            var expected = Enumerable
                .Range(0, Count)
                .Except(unavailable)
                .SelectMany(number => Enumerable.Repeat(number, (1000 / share) - (held.Contains(number) ? 1 : 0)));
            Assert.Equal(expected, given.Order());
        }
    }

    [Fact]
    public void No_pod_is_preempted_for_an_unhealthy_device()
    {
        var urgent = Requesting("urgent", 1000);
        var state = StateOf(
            [0, 1, 3],
            [
                .. Enumerable.Range(0, Count).Select(number => Holder(number, 1000)),
                urgent with
                {
                    Spec = urgent.Spec with { Priority = 10 },
                },
            ]
        );

        var decision = Assert.IsType<Preempting>(Placement.Decide(state, Placement.Pending(state)).Single());

        Assert.Equal("holder2", decision.Victims.Single().Name);
    }

    static IEnumerable<int[]> Subsets() =>
        Enumerable
            .Range(0, 1 << Count)
            .Select(bits => Enumerable.Range(0, Count).Where(i => (bits >> i & 1) == 1).ToArray());

    static Pod Holder(int number, int share) =>
        PlacementProperties.Bound(new Placed(Requesting($"holder{number}", share), "n1") { Devices = [number] });

    static Pod Requesting(string name, int share)
    {
        var limits = new Dictionary<string, Quantity> { [ResourceNames.GpuMilli] = Quantity.FromCount(share) };
        Container container = new()
        {
            Name = "main",
            Image = "app",
            Resources = new() { Limits = limits },
        };
        return new()
        {
            Metadata = new()
            {
                Name = name,
                Namespace = "default",
                Uid = name,
            },
            Spec = new() { Containers = [container] },
        };
    }

    static ClusterState StateOf(int[] unavailable, Pod[] pods)
    {
        var annotations = new Dictionary<string, string>
        {
            [NodeDevices.Annotation] = $"{ResourceNames.Gpu}={string.Join(',', unavailable)}",
        };
        Node node = new()
        {
            Metadata = new() { Name = "n1", Annotations = annotations },
            Status = new()
            {
                Conditions = [new() { Type = NodeConditions.Ready, Status = ConditionStatus.True }],
                Allocatable = new Dictionary<string, Quantity>
                {
                    [ResourceNames.Pods] = Quantity.FromCount(110),
                    [ResourceNames.Gpu] = Quantity.FromCount(Count - unavailable.Length),
                },
            },
        };
        return new Snapshot { Format = Snapshot.PresentFormat, Resources = [node, .. pods] }.ToState();
    }
}
