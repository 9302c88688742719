namespace Orchestrator.Diagnosis.Alerts;

/// <summary>Orders one receiver's messages so that one that fails holds back no other.</summary>
public sealed class DeliveryBacklog
{
    /// <summary>A firing alert is retried until it ends; a resolution has no such end.</summary>
    const int MaxRefusalsOfResolution = 3;

    readonly Dictionary<(string Id, DateTimeOffset? EndsAt), Refusal> _refused = [];

    // By problem, so that its messages stay in order.
    readonly Dictionary<AlertKey, int> _failures = [];

    public DeliverySchedule Schedule { get; } = new();

    /// <summary>Null unless the receiver refuses one of its messages.</summary>
    public string? Problem => _refused.Values.Select(each => each.Text).Min(StringComparer.Ordinal);

    /// <param name="pending">All that the receiver should get, oldest first.</param>
    /// <returns>Refused messages are among the retries once a period, until they are abandoned.</returns>
    public (Alert[] Ready, Alert[] Retries, Alert[] Abandoned) Plan(IReadOnlyList<Alert> pending, DateTimeOffset now)
    {
        foreach (var id in _refused.Keys.Except(pending.Select(IdOf)).ToList())
            _refused.Remove(id);
        foreach (var key in _failures.Keys.Except(pending.Select(each => each.Key)).ToList())
            _failures.Remove(key);
        var byRefusal = pending.ToLookup(each => _refused.ContainsKey(IdOf(each)));
        Alert[] abandoned = [.. byRefusal[true].Where(IsAbandoned)];
        return (
            [.. byRefusal[false].OrderBy(each => _failures.GetValueOrDefault(each.Key))],
            [
                .. byRefusal[true]
                    .Except(abandoned)
                    .Where(each => (now - _refused[IdOf(each)].At).Duration() >= DeliverySchedule.Period)
                    .OrderBy(each => _refused[IdOf(each)].At),
            ],
            abandoned
        );

        // A late resolution would seem to end the problem's next occurrence.
        bool IsAbandoned(Alert alert) =>
            alert.EndsAt is not null
            && (
                _refused[IdOf(alert)].Count >= MaxRefusalsOfResolution
                || pending.Any(each => each.Key == alert.Key && each.StartsAt > alert.StartsAt)
            );
    }

    public void Accepted(Alert alert) => _refused.Remove(IdOf(alert));

    /// <summary>The receiver is probably down, but the message may be the cause, so others go first next time.</summary>
    public void Failed(Alert alert) => _failures[alert.Key] = _failures.GetValueOrDefault(alert.Key) + 1;

    /// <returns>Whether this is the message's first refusal.</returns>
    public bool Refused(Alert alert, string reason, DateTimeOffset now)
    {
        var count = _refused.GetValueOrDefault(IdOf(alert)).Count + 1;
        _refused[IdOf(alert)] = new($"{reason} to a message about {alert.Key.Name}", count, now);
        return count == 1;
    }

    static (string, DateTimeOffset?) IdOf(Alert alert) => (alert.Id, alert.EndsAt);

    readonly record struct Refusal(string Text, int Count, DateTimeOffset At);
}
