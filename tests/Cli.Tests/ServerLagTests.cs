using Orchestrator.Cli.Commands;
using Orchestrator.Contracts;

namespace Orchestrator.Cli.Tests;

public sealed class ServerLagTests
{
    [Theory]
    [InlineData(MemberRole.Follower, 100, 558)]
    [InlineData(MemberRole.Follower, 700, 0)]
    [InlineData(MemberRole.Learner, 100, 0)]
    public async Task A_voter_lags_unless_it_reaches_what_the_leader_had(MemberRole role, long later, long lag)
    {
        Member[] members = [new() { Role = MemberRole.Leader }, new() { Role = role }, new()];
        ServerStatus?[] first = [new() { AppliedIndex = 658 }, new() { AppliedIndex = 86 }, null];

        var lags = await ServerLag.MeasureAsync(
            members,
            first,
            _ => Task.FromResult<ServerStatus?>(new() { AppliedIndex = later }),
            default
        );

        Assert.Equal([0, lag, 0], lags);
    }
}
