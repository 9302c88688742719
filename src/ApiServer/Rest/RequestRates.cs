using Orchestrator.Contracts.Outcomes;
using Orchestrator.Model.Outcomes;

namespace Orchestrator.ApiServer.Rest;

/// <summary>Records the users who send far more requests than a controller needs, as one in a hot loop does.</summary>
sealed class RequestRates(OutcomeLog outcomes, TimeProvider clock)
{
    /// <summary>Five times the default rate limit of controller-runtime.</summary>
    const int FloodPerSecond = 100;

    static readonly TimeSpan Window = TimeSpan.FromSeconds(5);

    readonly Dictionary<string, int> _counts = [];
    long _started = clock.GetTimestamp();

    public void Count(string user)
    {
        lock (_counts)
        {
            _counts[user] = _counts.GetValueOrDefault(user) + 1;
            var elapsed = clock.GetElapsedTime(_started);
            if (elapsed < Window)
                return;
            foreach (var (name, count) in _counts)
            {
                if (count / elapsed.TotalSeconds is var rate and >= FloodPerSecond)
                    outcomes
                        .For(DependencyChecks.ApiFlood, name, retention: 2 * Window)
                        .Failed($"{rate:0} requests a second");
            }

            _counts.Clear();
            _started = clock.GetTimestamp();
        }
    }
}
