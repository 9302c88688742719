using Orchestrator.Model.Values;

namespace Orchestrator.Diagnosis.Alerts;

/// <summary>When one receiver is tried: with backoff after a failure, and periodically if its format needs that.</summary>
public sealed class DeliverySchedule
{
    /// <summary>Of heartbeats, of re-posts to Alertmanager, and the longest backoff.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromMinutes(1);

    const int FailuresToReport = 3;

    static readonly TimeSpan FirstBackoff = TimeSpan.FromSeconds(4);

    DateTimeOffset _attempted;
    int _failures;

    public bool KeepsFailing => _failures >= FailuresToReport;

    public bool IsDue(bool hasNews, DateTimeOffset now)
    {
        var waited = (now - _attempted).Duration(); // the clock may have been set back
        return waited >= Period
            || (_failures == 0 ? hasNews : waited >= Backoff.After(_failures, FirstBackoff, 16 * FirstBackoff));
    }

    public void Attempted(bool succeeded, DateTimeOffset now) =>
        (_attempted, _failures) = (now, succeeded ? 0 : _failures + 1);
}
