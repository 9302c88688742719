using Orchestrator.Model.Values;

namespace Orchestrator.ControlPlane.Acme;

/// <summary>
/// Decides when the CA is asked to validate one order. Let's Encrypt allows five failures an hour for a host, and pauses
/// an account after about a thousand in a row. Source: letsencrypt.org/docs/rate-limits.
/// </summary>
/// <param name="isRenewal">The CA has reached these hosts before, whatever the self-check says.</param>
sealed class ValidationSchedule(DateTimeOffset began, bool isRenewal)
{
    const int MaxFailuresPerHour = 4;

    /// <summary>After so many, the host is probably abandoned.</summary>
    const int ManyFailures = 48;

    /// <summary>For each of the two reasons. A CDN's addresses rotate without end, and a check may flap.</summary>
    const int MaxRestarts = 10;

    static readonly TimeSpan Minute = TimeSpan.FromMinutes(1),
        Hour = TimeSpan.FromHours(1);

    readonly HashSet<string> _seen = [];
    DateTimeOffset _since = began;
    int _failures,
        _streak,
        _moves,
        _passes;

    public SelfCheckResult? Last { get; private set; }

    /// <summary>A check that starts to pass restarts the backoff. So does a new address, the only sign of a DNS switch without hairpin NAT.</summary>
    public void Observe(SelfCheckResult result, DateTimeOffset now)
    {
        var hasMoved = result.Reachability <= Reachability.NoResponse && !_seen.IsSupersetOf(result.Addresses);
        var startsToPass = result.Reachability == Reachability.Passed && Last?.Reachability != Reachability.Passed;
        if (_streak > 0 && (startsToPass ? _passes++ < MaxRestarts : hasMoved && _moves++ < MaxRestarts))
            (_streak, _since) = (0, now);
        if (hasMoved && _moves < MaxRestarts)
            _seen.UnionWith(result.Addresses);
        Last = result;
    }

    public void Failed(DateTimeOffset now) => (_since, _streak, _failures) = (now, _streak + 1, _failures + 1);

    /// <param name="recent">The failures of all orders that share a host with this one, the latest first.</param>
    public DateTimeOffset NextAttempt(IEnumerable<DateTimeOffset> recent)
    {
        var passes = Last?.Reachability is null or Reachability.Passed;
        var delay =
            _streak > 0 ? Delay(passes ? 2 * Minute : 15 * Minute)
            : passes || isRenewal ? TimeSpan.Zero
            : Last?.Reachability == Reachability.WrongResponse ? 5 * Minute
            : Minute;
        // One attempt is reserved for the moment of the switch.
        var allowed = passes || (_streak == 0 && _failures > 0) ? MaxFailuresPerHour : MaxFailuresPerHour - 1;
        return recent.Skip(allowed - 1).Take(1).Select(each => each + Hour).Append(_since + delay).Max();
    }

    TimeSpan Delay(TimeSpan first) => Backoff.After(_streak, first, _failures < ManyFailures ? Hour : 6 * Hour);
}
