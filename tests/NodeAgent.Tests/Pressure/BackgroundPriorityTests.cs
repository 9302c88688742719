using System.Diagnostics;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.NodeAgent.Machine;

namespace Orchestrator.NodeAgent.Tests.Pressure;

public sealed class BackgroundPriorityTests
{
    [Fact]
    public async Task A_background_program_is_last_for_the_CPU_first_to_be_killed_and_not_charged_to_the_daemon()
    {
        var root = $"/orch-test-{Guid.NewGuid():N}";
        using var program = Process.Start("sleep", "100");
        try
        {
            new BackgroundPriority(root, NullLogger.Instance).Lower(program);

            Assert.Equal(ProcessPriorityClass.BelowNormal, program.PriorityClass);
            Assert.Equal("1000\n", File.ReadAllText($"/proc/{program.Id}/oom_score_adj"));
            Assert.Contains(File.ReadLines($"/proc/{program.Id}/cgroup").Select(line => line.Split(':')), entry =>
                entry[1] is "" or "memory" && entry[2] == $"{root}/background"
            );
            if ($"/sys/fs/cgroup/cpu{root}/background/cpu.shares" is var shares && File.Exists(shares))
                Assert.Equal("2\n", File.ReadAllText(shares)); // version 2 has weights once a pod has started
        }
        finally
        {
            program.Kill();
            await program.WaitForExitAsync();
            PodCgroups.Remove(root);
        }
    }
}
