using System.Collections.Concurrent;
using Orchestrator.Load.Running;
using Orchestrator.Load.Scenarios;

namespace Orchestrator.Load.Tests;

public sealed class CountedStepsTests
{
    [Fact]
    public async Task Requests_have_distinct_numbers_and_one_failure_in_a_thousand_counts()
    {
        ConcurrentBag<long> numbers = [];
        var steps = new CountedSteps(
            (number, _) =>
            {
                numbers.Add(number);
                return number == 7
                    ? throw new IOException("reset")
                    : Task.FromResult(Outcome.Good with { Took = TimeSpan.FromMilliseconds(500) });
            },
            TimeProvider.System
        );

        await Parallel.ForAsync(0, 1000, async (_, token) => await steps.RunAsync(token));

        Assert.Equal(Enumerable.Range(0, 1000).Select(each => (long)each), numbers.Order());
        Assert.Equal(500, steps.Recording.Percentile(50), tolerance: 1);
        Assert.False(new Threshold(FailedShare: 0, P99: 1000).IsMet(steps.Recording));
        Assert.True(new Threshold(FailedShare: 0.001, P99: 1000).IsMet(steps.Recording));
    }
}
