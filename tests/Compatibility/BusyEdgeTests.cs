using Orchestrator.NodeHost.Edge;

namespace Orchestrator.Compatibility;

/// <summary>An edge process that does not respond is killed only if it is hung.</summary>
public sealed class BusyEdgeTests
{
    [Theory]
    [InlineData(0.1, 1, false)]
    [InlineData(5, 1, true)]
    [InlineData(30, 7, true)]
    [InlineData(30, 8, false)]
    public void One_that_uses_the_CPU_gets_four_minutes(double cpuSeconds, int timeouts, bool isBusy) =>
        Assert.Equal(isBusy, EdgeSupervisor.IsBusy(TimeSpan.FromSeconds(cpuSeconds), timeouts));

    [Fact]
    public void Its_CPU_time_is_the_kernels_and_none_once_it_has_gone()
    {
        var before = Environment.CpuUsage.TotalTime - TimeSpan.FromMilliseconds(50); // two ticks, and their rounding
        var read = EdgeProcesses.CpuTime(Environment.ProcessId);
        Assert.InRange(read, before, Environment.CpuUsage.TotalTime + TimeSpan.FromMilliseconds(50));
        Assert.Equal(TimeSpan.Zero, EdgeProcesses.CpuTime(0));
    }

    /// <summary>The previous release finds the edge process by it, and the roots of two disks have the same inode.</summary>
    [Fact]
    public async Task A_directory_is_known_by_its_device_and_inode() =>
        Assert.Equal(
            (await Testing.Clusters.Shell.RunAsync("stat", "-c", "%Hd:%Ld:%i", "/dev")).Output.Trim(),
            EdgeProcesses.IdOf("/dev")
        );
}
