using Microsoft.Extensions.Time.Testing;
using Orchestrator.Contracts.Time;

namespace Orchestrator.ControlPlane.Tests.Clocks;

/// <summary>A wall clock that can be off from the true time, which the monotonic clock and timers follow.</summary>
sealed class SteppedClock : TimeProvider
{
    public FakeTimeProvider True { get; } = new(new(2026, 3, 1, 12, 0, 0, TimeSpan.Zero));

    public TimeSpan Offset { get; set; }

    public override long TimestampFrequency => True.TimestampFrequency;

    public JournaledTime Boot(string? journal = null) => new(this, new(this, journal));

    public override DateTimeOffset GetUtcNow() => True.GetUtcNow() + Offset;

    public override long GetTimestamp() => True.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        True.CreateTimer(callback, state, dueTime, period);
}
