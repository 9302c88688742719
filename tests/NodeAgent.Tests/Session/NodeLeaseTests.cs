using Microsoft.Extensions.Time.Testing;
using Orchestrator.NodeAgent.Uplink;

namespace Orchestrator.NodeAgent.Tests.Session;

public sealed class NodeLeaseTests
{
    [Theory]
    [InlineData(27, 29)]
    [InlineData(0, 7)] // release 0.4 names no delay
    [InlineData(600, 29)] // more than the node has promised
    public void The_fence_counts_from_the_sending_of_a_heartbeat_with_the_delay_that_was_granted(int granted, int left)
    {
        FakeTimeProvider time = new();
        NodeLease lease = new(time);
        lease.Sending(1);
        time.Advance(TimeSpan.FromSeconds(1));
        lease.Renewed(1, TimeSpan.FromSeconds(3), TimeSpan.FromSeconds(granted));
        Assert.Equal((2, left), (lease.Remaining.TotalSeconds, lease.UntilFence.TotalSeconds));
    }
}
