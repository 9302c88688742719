using Microsoft.Extensions.Time.Testing;
using Orchestrator.NodeAgent.Supervision;
using Orchestrator.NodeAgent.Tests.Machine;
using Orchestrator.Testing;

namespace Orchestrator.NodeAgent.Tests.Supervision;

public sealed class LoopSupervisorTests
{
    [Theory]
    [InlineData("throws", "broken")]
    [InlineData("times out", "timeout")]
    [InlineData("returns", "it returned unexpectedly")]
    [InlineData("throws in a group", "broken")]
    public async Task A_loop_that_ends_is_reported_and_restarted_while_others_go_on(string how, string reason)
    {
        FakeTimeProvider time = new();
        TestLog log = new();
        LoopSupervisor supervisor = new(time, log);
        using CancellationTokenSource stop = new();
        var (starts, otherStarts) = (0, 0);
        var running = supervisor.RunAsync(
            new Dictionary<string, Func<CancellationToken, Task>>
            {
                ["faulty"] = token => Interlocked.Increment(ref starts) == 1 ? Fail(token) : Idle(token),
                ["other"] = token =>
                {
                    otherStarts++;
                    return Idle(token);
                },
            },
            stop.Token
        );

        await Eventually.HoldsAsync(() => log.Text.Contains("the faulty loop failed"), "the log entry");
        Assert.Equal([$"faulty: {reason}"], supervisor.Failures);
        await Eventually.HoldsAsync(
            () =>
            {
                time.Advance(LoopSupervisor.Probation);
                return Volatile.Read(ref starts) == 2;
            },
            "the restart"
        );
        await stop.CancelAsync();
        await running;
        Assert.Empty(supervisor.Failures);
        Assert.Equal(1, otherStarts);

        static Task Idle(CancellationToken token) => Task.Delay(Timeout.Infinite, token);

        Task Fail(CancellationToken token) =>
            how switch
            {
                "throws" => throw new IOException("broken"),
                "times out" => throw new OperationCanceledException("timeout"),
                "returns" => Task.CompletedTask,
                _ => LoopGroup.RunAsync([Idle, _ => throw new IOException("broken")], token),
            };
    }
}
