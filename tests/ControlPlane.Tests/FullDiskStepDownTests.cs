using Orchestrator.ControlPlane.Servers;

namespace Orchestrator.ControlPlane.Tests;

public sealed class FullDiskStepDownTests
{
    [Theory]
    [InlineData("full free free", true)]
    [InlineData("full full free free free", true)]
    [InlineData("full full free free", false)]
    [InlineData("full free", false)]
    [InlineData("full free low", false)]
    [InlineData("full free unreachable", false)]
    [InlineData("full free failed", false)]
    [InlineData("full free older-release", false)]
    [InlineData("full full free learner", false)]
    public void A_leader_steps_down_only_for_a_quorum_with_space(string states, bool stepsDown)
    {
        var servers = states.Split(' ').Select(Probe).ToList();

        Assert.Equal(stepsDown, FullDiskStepDown.HasQuorumWithSpace(servers, servers.Count(each => each.IsVoter), 64));
    }

    static ServerProbe Probe(string state) =>
        new(
            state,
            IsVoter: state != "learner",
            state switch
            {
                "unreachable" => null,
                "older-release" => new(),
                "full" => new() { Disk = new() },
                "low" => new() { Disk = new() { AvailableBytes = 127 } },
                "failed" => new()
                {
                    Disk = new() { AvailableBytes = 128 },
                    Failure = "I/O error",
                },
                _ => new() { Disk = new() { AvailableBytes = 128 } },
            }
        );
}
