using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Values;
using Orchestrator.Reconcile.Nodes;

namespace Orchestrator.Reconcile.Tests.Nodes;

public sealed class ExtendedResourcesTests
{
    const string Licence = "example.com/licence",
        Gpu = ResourceNames.Gpu;

    static readonly Node Bare = new() { Metadata = new() { Name = "n1" } };

    [Fact]
    public void A_patched_capacity_is_allocatable_outlasts_a_session_and_can_be_removed()
    {
        var capacity = new Dictionary<string, Quantity> { [Licence] = Quantity.FromCount(4) };
        var node = Heartbeat(Bare with { Status = new() { Capacity = capacity } });
        Assert.Equal(capacity, node.Status.Allocatable);
        Assert.Same(Bare.Metadata, node.Metadata);

        node = node with { Status = ExtendedResources.CarriedOver(Bare.Status, node.Status) };
        Assert.Same(node, Heartbeat(node));
        Assert.Equal(capacity, node.Status.Allocatable);

        Assert.Empty(
            Heartbeat(node with { Status = node.Status with { Capacity = Bare.Status.Capacity } }).Status.Allocatable
        );
    }

    [Fact]
    public void Only_healthy_devices_are_allocatable_and_a_forgotten_resource_is_not_taken_for_a_patched_one()
    {
        DeviceReport report = new(Gpu, 4, Unhealthy: [2], Missing: [0]);
        var node = Heartbeat(Bare, report);

        Assert.Equal((3, 2), (node.Status.Capacity[Gpu].Units, node.Status.Allocatable[Gpu].Units));
        Assert.Equal([0, 2], NodeDevices.Unavailable(node)[Gpu]);
        Assert.Contains("1 of 3 nvidia.com/gpu", node.Status.Conditions.Find(HostConditions.DevicesUnhealthy)?.Message);
        Assert.Same(node, Heartbeat(node, report));
        Assert.Equal(Model.ModelJson.Encode(Bare), Model.ModelJson.Encode(Heartbeat(node)));
    }

    [Fact]
    public void Invalid_reports_change_nothing() =>
        Assert.Same(Bare, Heartbeat(Bare, new("cpu", 9, [], []), new(Gpu, 1, [0], [0]), new(Gpu, -1, [], [])));

    static Node Heartbeat(Node node, params DeviceReport[] reports) =>
        ExtendedResources.AfterHeartbeat(node, reports, [], DateTimeOffset.UnixEpoch);
}
