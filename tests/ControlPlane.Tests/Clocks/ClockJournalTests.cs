using Orchestrator.Contracts.Outcomes;
using Orchestrator.Contracts.Time;
using Orchestrator.ControlPlane.Metrics;
using Orchestrator.Testing;

namespace Orchestrator.ControlPlane.Tests.Clocks;

public sealed class ClockJournalTests : IDisposable
{
    readonly string _file = $"/dev/shm/clock-{Guid.NewGuid():N}";
    readonly SteppedClock _wall = new();

    public void Dispose() => File.Delete(_file);

    [Fact]
    public void Nothing_counts_as_older_than_it_is_through_jumps_and_restarts()
    {
        Random random = new(Cases.Seed);
        var (clock, expired) = (_wall.Boot(_file), 0);
        List<(DateTimeOffset Stamp, DateTimeOffset True)> written = [];
        for (var step = 0; step < Cases.Or(2000, 20_000); step++)
        {
            var restarts = random.Next(6) == 0;
            if (restarts)
                clock.Journal.Save();
            _wall.True.Advance(TimeSpan.FromSeconds(random.Next(3600)));
            if (random.Next(4) == 0)
                _wall.Offset = TimeSpan.FromMinutes(random.Next(-1, 2) * random.Next(1 << random.Next(20)));
            clock = restarts ? _wall.Boot(_file) : clock;
            written.Add((clock.GetUtcNow(), _wall.True.GetUtcNow()));

            var age = TimeSpan.FromMinutes(random.Next(1 << random.Next(16)));
            var cutoff = clock.Journal.Cutoff(age);
            foreach (var (stamp, at) in random.GetItems([.. written], 10).Concat(written.TakeLast(5)))
            {
                if (stamp >= cutoff && !clock.HasElapsed(stamp, age))
                    continue;
                Assert.True(_wall.True.GetUtcNow() - at >= age, $"seed {Cases.Seed}, step {step}");
                expired++;
            }
        }

        Assert.True(expired > written.Count);
    }

    [Fact]
    public void Things_expire_on_a_machine_that_restarts_all_the_time()
    {
        var stamp = _wall.GetUtcNow();
        for (var boot = 0; boot < 1000; boot++)
        {
            var clock = _wall.Boot(_file);
            _wall.True.Advance(TimeSpan.FromSeconds(10));
            clock.Journal.Save();
            _wall.True.Advance(TimeSpan.FromSeconds(5));
        }

        Assert.True(_wall.Boot(_file).Journal.Cutoff(TimeSpan.FromSeconds(9900)) > stamp);
        Assert.InRange(File.ReadAllLines(_file).Length, 1, 256);
    }

    [Fact]
    public void A_damaged_journal_expires_nothing()
    {
        File.WriteAllText(_file, $"{_wall.GetUtcNow().AddDays(-2).UtcTicks} {TimeSpan.TicksPerDay}\n\0\0\n");
        Assert.Equal(DateTimeOffset.MinValue, _wall.Boot(_file).Journal.Cutoff(TimeSpan.FromHours(1)));
    }

    [Theory]
    [InlineData(30, "forward by 30d")]
    [InlineData(-30, "back by 30d")]
    public async Task A_jump_ends_waits_and_is_reported_and_saved(int days, string message)
    {
        var (clock, outcomes) = (_wall.Boot(_file), new OutcomeLog(_wall));
        await using ClockMonitor monitor = new(clock, outcomes);
        var jump = clock.NextJump();
        _wall.True.Advance(TimeSpan.FromMinutes(1));
        Assert.False(jump.IsCancellationRequested);

        _wall.Offset = TimeSpan.FromDays(days);
        _wall.True.Advance(ClockMonitor.Interval);

        Assert.True(jump.IsCancellationRequested);
        Assert.Equal(message, Assert.Single(outcomes.Report().Outcomes).Message);
        Assert.Equal(2, File.ReadAllLines(_file).Length);
    }

    [Theory]
    [InlineData(32, "30s ahead of")]
    [InlineData(-30, "30s behind")]
    [InlineData(2, null)]
    public void Skew_between_servers_excludes_the_round_trip(int seconds, string? expected)
    {
        var sent = _wall.GetUtcNow();
        Assert.Equal(
            expected,
            ClusterOutcomes.Skew(sent.AddSeconds(seconds).ToUnixTimeMilliseconds(), sent, sent.AddSeconds(2))
        );
        Assert.Null(ClusterOutcomes.Skew(0, sent, sent));
    }
}
