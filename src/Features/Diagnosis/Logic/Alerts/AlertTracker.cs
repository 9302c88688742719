using System.Security.Cryptography;
using System.Text;

namespace Orchestrator.Diagnosis.Alerts;

/// <summary>
/// Takes problems from pending to firing to resolved, and knows what each receiver has yet to get. Only
/// <see cref="Alerts"/> outlives a leader; the timers restart, which can delay an alert but not repeat it.
/// </summary>
public sealed class AlertTracker(IEnumerable<Alert> stored)
{
    /// <summary>Longer than an election or a daemon's restart, and short enough to report an outage of 30 s.</summary>
    public static readonly TimeSpan FireAfter = TimeSpan.FromSeconds(15);

    public static readonly TimeSpan ResolveAfter = TimeSpan.FromSeconds(20);

    /// <summary>One team can't flood the receivers or the store. Further problems wait behind one summary.</summary>
    public const int MaxPerNamespace = 20;

    /// <summary>Resolutions that are kept for a failing receiver; the oldest are dropped.</summary>
    public const int MaxUndelivered = 200;

    /// <summary>A stalled server or a stepped clock has not observed the time in between.</summary>
    static readonly TimeSpan MaxStep = TimeSpan.FromSeconds(10);

    readonly List<Alert> _alerts = [.. stored.OrderBy(each => each.EndsAt is null).ThenBy(each => each.StartsAt)];
    readonly Dictionary<AlertKey, (TimeSpan Present, TimeSpan Absent)> _timers = [];
    DateTimeOffset? _last;

    /// <summary>A problem's earlier occurrence comes before its later one.</summary>
    public IReadOnlyList<Alert> Alerts => _alerts;

    public HashSet<AlertKey> Firing() => [.. _alerts.Where(each => each.EndsAt is null).Select(each => each.Key)];

    /// <param name="describe">Called only for a problem that starts to fire.</param>
    public void Step(Observation seen, AlertSettings settings, DateTimeOffset now, Func<Problem, AlertContent> describe)
    {
        var firing = Firing();
        var problems = Limited(seen.Problems, firing).ToDictionary(each => each.Key);
        var step = TimeSpan.FromTicks(Math.Clamp((now - (_last ?? now)).Ticks, 0, MaxStep.Ticks));
        _last = now;
        foreach (var key in problems.Keys.Union(firing).Union(_timers.Keys).ToList())
        {
            var isKnown = _timers.TryGetValue(key, out var timer);
            if (problems.TryGetValue(key, out var problem))
            {
                _timers[key] = timer = (isKnown ? timer.Present + step : default, default);
                var hasLasted = timer.Present >= FireAfter || problem.Findings.Any(each => each.HasLasted);
                if (hasLasted && !firing.Contains(key))
                    _alerts.Add(new(IdOf(key, now), key, now, describe(problem)));
            }
            else if (firing.Contains(key) && seen.Unsettled.Contains(key))
                _timers[key] = default;
            else if (timer.Absent + step < ResolveAfter)
                _timers[key] = (timer.Present, timer.Absent + step);
            else
                Resolve(key, settings, now);
        }

        _alerts.RemoveAll(each =>
            each.EndsAt is not null
            && !settings.Receivers.Any(receiver => each.AwaitingResolution.Contains(receiver.Id))
        );
        foreach (var oldest in _alerts.FindAll(each => each.EndsAt is not null).SkipLast(MaxUndelivered))
            _alerts.Remove(oldest);
    }

    /// <summary>What a receiver has yet to get, in the order to send it.</summary>
    public List<Alert> Undelivered(Receiver receiver, AlertSettings settings, DateTimeOffset now) =>
        _alerts.FindAll(alert =>
            alert.EndsAt is null
                ? !alert.Notified.Contains(receiver.Id) && !settings.IsSilenced(alert.Key, now)
                : alert.AwaitingResolution.Contains(receiver.Id)
        );

    /// <summary>Records that the receiver accepted these. Call it before the next step.</summary>
    public void Delivered(Receiver receiver, IEnumerable<Alert> alerts)
    {
        var ids = alerts.Select(each => each.Id).ToHashSet();
        for (var i = 0; i < _alerts.Count; i++)
        {
            var alert = _alerts[i];
            if (ids.Contains(alert.Id))
                _alerts[i] = alert.EndsAt is null
                    ? alert with
                    {
                        Notified = [.. alert.Notified.Union([receiver.Id])],
                    }
                    : alert with
                    {
                        AwaitingResolution = [.. alert.AwaitingResolution.Except([receiver.Id])],
                    };
        }

        _alerts.RemoveAll(each => each is { EndsAt: not null, AwaitingResolution: [] });
    }

    // A receiver that was down throughout still learns of the incident, from its resolution.
    void Resolve(AlertKey key, AlertSettings settings, DateTimeOffset now)
    {
        _timers.Remove(key);
        var index = _alerts.FindIndex(each => each.Key == key && each.EndsAt is null);
        if (index < 0)
            return;
        var alert = _alerts[index];
        _alerts[index] = alert with
        {
            EndsAt = now > alert.StartsAt ? now : alert.StartsAt, // Alertmanager rejects an end before the start
            AwaitingResolution = settings.IsSilenced(key, now)
                ? alert.Notified
                : [.. settings.AlertReceivers.Select(each => each.Id)],
        };
    }

    /// <summary>Replaces the problems of a namespace beyond its limit by one summary.</summary>
    public static IEnumerable<Problem> Limited(IEnumerable<Problem> problems, HashSet<AlertKey> firing)
    {
        var counts = firing
            .Where(key => key.Name != AlertNames.TooManyProblems)
            .CountBy(key => key.Subject.Namespace)
            .ToDictionary();
        foreach (var group in problems.GroupBy(each => each.Key.Subject.Namespace))
        {
            var room = group.Key is "" ? int.MaxValue : MaxPerNamespace - counts.GetValueOrDefault(group.Key);
            List<Finding> rest = [];
            foreach (var problem in group)
            {
                if (firing.Contains(problem.Key) || room-- > 0)
                    yield return problem;
                else
                    rest.AddRange(problem.Findings);
            }

            if (rest.Count == 0)
                continue;
            Finding summary = new(new("Namespace", group.Key, group.Key), $"has more than {MaxPerNamespace} problems")
            {
                Advice = $"orch status --all -n {group.Key}",
            };
            yield return new(new(AlertNames.TooManyProblems, summary.Subject), [summary, .. rest]);
        }
    }

    static string IdOf(AlertKey key, DateTimeOffset start) =>
        Convert.ToHexStringLower(
            SHA256.HashData(Encoding.UTF8.GetBytes($"{key.Name} {key.Subject} {start.UtcTicks}")),
            0,
            8
        );
}
