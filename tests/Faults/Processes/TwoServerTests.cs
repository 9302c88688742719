using System.Globalization;
using Orchestrator.ControlPlane.Tests.Store;
using Orchestrator.Store;
using Orchestrator.StoreHost;
using Orchestrator.Testing;

namespace Orchestrator.Faults.Processes;

/// <summary>Between one server and two, no third one can break a tie, wherever either of them stops.</summary>
[Collection(ProcessTests.Name)]
public sealed class TwoServerTests
{
    /// <summary>The steps of a change: who takes it, and where.</summary>
    static readonly (bool IsLeader, Failpoint Place)[] Steps =
    [
        (true, Failpoint.MembersChanging),
        (true, Failpoint.Appending),
        (true, Failpoint.Appended),
        (true, Failpoint.Committing),
        (true, Failpoint.Committed),
        (true, Failpoint.MembersSaved),
        (true, Failpoint.MembersChanged),
        (false, Failpoint.Receiving),
        (false, Failpoint.Flushing),
        (false, Failpoint.Acknowledging),
    ];

    [Theory]
    [InlineData("add", 0)]
    [InlineData("remove", 1)]
    public async Task A_change_can_be_finished_after_both_have_stopped_at_any_step_of_it(string verb, int row)
    {
        foreach (var (isLeader, place) in Cases.Share(Steps, row, rows: 2))
        {
            var grows = verb == "add";
            await using var cluster = await StoreProcesses.StartAsync(count: grows ? 1 : 2, more: grows ? 1 : 0);
            StoreProcess[] both = [.. cluster.All, .. cluster.Others];
            var leader = await cluster.LeaderAsync();
            var other = both.Single(each => each != leader);
            Assert.StartsWith("ok", await leader.AskAsync("write", "before"), StringComparison.Ordinal);
            if (grows)
                await other.StartAsync();
            var port = cluster.RaftPorts[Array.IndexOf(both, other)].ToString(CultureInfo.InvariantCulture);
            var (victim, failpoint) = (isLeader ? leader : other, $"{place}:panic");

            await victim.AskAsync("fail", failpoint);
            _ = leader.Send(verb, port);
            await Eventually.HoldsAsync(
                () => victim.Errors.Contains(ArmedFailpoint.Reached(failpoint), StringComparison.Ordinal),
                failpoint
            );
            await Task.WhenAll(both.Select(each => each.KillAsync()));

            await Task.WhenAll(leader.StartAsync(), grows ? other.StartAsync() : StartUnlessRemovedAsync(other));
            await Eventually.HoldsAsync(
                async () => await leader.AskAsync(verb, port) == "ok",
                $"{verb} after {failpoint}",
                () => leader.Errors + other.Errors
            );
            if (!grows)
                await other.KillAsync();
            foreach (var member in both.Where(each => each.Runs))
            {
                await Eventually.HoldsAsync(
                    async () => await member.AskAsync("has", "before") == "True",
                    $"a quorum read after {failpoint}"
                );
                Assert.Equal(grows ? 2 : 1, (await member.AskAsync("members")).Split(',').Length);
            }
        }
    }

    static async Task StartUnlessRemovedAsync(StoreProcess member)
    {
        try
        {
            await member.StartAsync();
        }
        catch (IOException) when (member.Errors.Contains(nameof(NotAMemberException), StringComparison.Ordinal))
        {
            // It has applied its removal, so the leader must do without it.
        }
    }
}
