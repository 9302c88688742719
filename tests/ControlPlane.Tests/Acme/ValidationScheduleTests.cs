using Orchestrator.ControlPlane.Acme;
using Orchestrator.Testing;

namespace Orchestrator.ControlPlane.Tests.Acme;

public sealed class ValidationScheduleTests
{
    const int Day = 24 * 60;

    [Fact]
    public void An_attempt_follows_a_DNS_switch_within_a_minute_with_or_without_hairpin_NAT()
    {
        foreach (var before in (Reachability[])[Reachability.WrongResponse, Reachability.NoResponse])
        foreach (var after in (Reachability[])[Reachability.Passed, Reachability.NoResponse])
        foreach (var at in (int[])[3, 22, 55, Day, 7 * Day])
        {
            var attempts = FailedAttempts(at + 2, minute =>
                minute < at ? new(before, "", ["old"]) : new(after, "", ["new"])
            );
            Assert.InRange(attempts[^1], at, at + 1);
        }
    }

    [Fact]
    public void With_split_DNS_the_CA_is_asked_all_the_same() =>
        Assert.Equal([5, 20, 50, 110, 170], FailedAttempts(180, _ => new(Reachability.WrongResponse, "", ["inside"])));

    [Fact]
    public void Whatever_the_checks_say_failures_stay_within_the_limits()
    {
        Random random = new(Cases.Seed);

        var attempts = FailedAttempts(30 * Day, minute => new((Reachability)random.Next(4), "", [$"{minute}"]));

        Assert.All(attempts.Zip(attempts.Skip(4)), pair => Assert.True(pair.Second - pair.First >= 60));
        Assert.InRange(attempts.Count, 100, 300);
    }

    static List<int> FailedAttempts(int minutes, Func<int, SelfCheckResult> check)
    {
        ValidationSchedule schedule = new(At(0), isRenewal: false);
        List<int> attempts = [];
        for (var minute = 0; minute < minutes; minute++)
        {
            schedule.Observe(check(minute), At(minute));
            if (schedule.NextAttempt(attempts.TakeLast(5).Reverse().Select(At)) > At(minute))
                continue;
            schedule.Failed(At(minute));
            attempts.Add(minute);
        }

        return attempts;

        static DateTimeOffset At(int minute) => DateTimeOffset.UnixEpoch.AddMinutes(minute);
    }
}
