using Microsoft.Extensions.Time.Testing;
using Orchestrator.Model.Nodes;
using Orchestrator.NodeAgent.Session;

namespace Orchestrator.NodeAgent.Tests.Session;

/// <summary>One long step of the clock is a stall: the timer fires late.</summary>
public sealed class SilenceTimerTests : IDisposable
{
    static readonly TimeSpan Silence = ClusterTiming.Default.SessionSilence;
    static readonly TimeSpan Step = TimeSpan.FromMilliseconds(10);

    readonly FakeTimeProvider _clock = new();
    readonly SilenceTimer _timer;

    public SilenceTimerTests()
    {
        _timer = new(_clock);
        _timer.Restart(Silence);
    }

    public void Dispose() => _timer.Dispose();

    [Fact]
    public void It_expires_after_the_silence_since_the_last_response()
    {
        Run(Silence - Step);
        _timer.Restart(Silence);

        Assert.Equal(Silence, Run(Silence * 10));
    }

    [Theory]
    [InlineData(400)]
    [InlineData(700)]
    [InlineData(990)]
    [InlineData(1_100)]
    [InlineData(1_490)]
    public void After_a_stall_of_the_agent_the_server_gets_time_to_respond(int stallAtMilliseconds)
    {
        Run(TimeSpan.FromMilliseconds(stallAtMilliseconds));
        _clock.Advance(ClusterTiming.Stall);

        Assert.Equal(ClusterTiming.Stall, Run(Silence * 10));
    }

    [Fact]
    public void An_agent_that_keeps_stalling_still_leaves_a_silent_server()
    {
        _clock.Advance(Silence);
        Assert.False(_timer.Expired.IsCancellationRequested);

        _clock.Advance(Silence);
        Assert.True(_timer.Expired.IsCancellationRequested);
    }

    /// <returns>How long it ran until the timer expired.</returns>
    TimeSpan Run(TimeSpan limit)
    {
        var start = _clock.GetTimestamp();
        while (!_timer.Expired.IsCancellationRequested && _clock.GetElapsedTime(start) < limit)
            _clock.Advance(Step);
        return _clock.GetElapsedTime(start);
    }
}
