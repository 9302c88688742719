using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using Orchestrator.Diagnosis.Alerts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.ControlPlane.Alerts;

/// <param name="Failure">Null if every request was accepted, and no refused message is waiting.</param>
sealed record DeliveryResult(Receiver Receiver, IReadOnlyList<Alert> Accepted, string? Failure, bool KeepsFailing);

/// <summary>Delivers a tracker's alerts: to all receivers at once, and to each in order.</summary>
sealed partial class AlertDispatcher(AlertTracker tracker, AlertEvidence evidence, TimeProvider clock, ILogger log)
{
    /// <summary>About one a second, which chat services accept.</summary>
    const int MaxRequestsPerRound = 5;

    /// <summary>No further request starts after this, so that a slow receiver does not hold up the next evaluation.</summary>
    static readonly TimeSpan RoundBudget = TimeSpan.FromSeconds(3);

    readonly Dictionary<string, DeliveryBacklog> _backlogs = [];

    // By alert id. Each post to Alertmanager replaces the annotations, so it needs the lines again.
    readonly ConcurrentDictionary<string, string> _logs = [];

    /// <summary>Yields each receiver's result once the tracker has it.</summary>
    /// <param name="inherited">Alerts of the last leader that Alertmanager must not expire.</param>
    public async IAsyncEnumerable<DeliveryResult> DeliverAsync(
        ClusterState state,
        bool sendsHeartbeat,
        IReadOnlyList<Alert> inherited,
        [EnumeratorCancellation] CancellationToken token
    )
    {
        var (settings, now) = (AlertRecords.Settings(state), clock.GetUtcNow());
        List<Alert> known = [.. inherited, .. tracker.Alerts];
        foreach (var id in _backlogs.Keys.Except(settings.Receivers.Select(each => each.Id)).ToList())
            _backlogs.Remove(id);
        foreach (var id in _logs.Keys.Except(known.Select(each => each.Id)))
            _logs.TryRemove(id, out _);
        List<Task<DeliveryResult>> deliveries = [];
        foreach (var receiver in settings.Receivers)
        {
            _backlogs.TryAdd(receiver.Id, new());
            var backlog = _backlogs[receiver.Id];
            List<Alert[]> requests = [];
            if (receiver.Format != AlertFormats.Heartbeat)
                requests = DueRequests(receiver, backlog, tracker.Undelivered(receiver, settings, now), known, now);
            else if (sendsHeartbeat && settings.CanAlert && backlog.Schedule.IsDue(hasNews: false, now))
                requests.Add([]);
            if (requests.Count > 0)
                deliveries.Add(SendAsync(state, receiver, backlog, requests, token));
        }

        await foreach (var delivery in Task.WhenEach(deliveries))
        {
            var result = await delivery;
            tracker.Delivered(result.Receiver, result.Accepted);
            yield return result;
        }
    }

    List<Alert[]> DueRequests(
        Receiver receiver,
        DeliveryBacklog backlog,
        List<Alert> news,
        List<Alert> known,
        DateTimeOffset now
    )
    {
        var isBatch = receiver.Format == AlertFormats.Alertmanager;
        var repeated = known.Where(each => isBatch && each.EndsAt is null && each.Notified.Contains(receiver.Id));
        var (ready, retries, abandoned) = backlog.Plan([.. news, .. repeated], now);
        tracker.Delivered(receiver, abandoned);
        foreach (var alert in abandoned)
            LogAbandoned(log, receiver.Name, alert.Key.Name, alert.Key.Subject);
        return backlog.Schedule.IsDue(retries.Length > 0 || ready.Intersect(news).Any(), now)
            ?
            [
                .. ready
                    .Chunk(isBatch ? Math.Max(1, ready.Length) : 1)
                    .Concat(retries.Chunk(1))
                    .Take(MaxRequestsPerRound),
            ]
            : [];
    }

    async Task<DeliveryResult> SendAsync(
        ClusterState state,
        Receiver receiver,
        DeliveryBacklog backlog,
        List<Alert[]> requests,
        CancellationToken token
    )
    {
        var (began, failure) = (clock.GetTimestamp(), default(string));
        List<Alert> accepted = [];
        for (var next = 0; next < requests.Count; next++)
        {
            var alerts = requests[next];
            var batch = await Task.WhenAll(alerts.Select(alert => NotificationAsync(receiver, alert, token)));
            var request = AlertFormats.Render(receiver, batch, clock.GetUtcNow());
            switch (await AlertSender.SendAsync(state, receiver, request, token))
            {
                case null:
                    accepted.AddRange(alerts);
                    Array.ForEach(alerts, backlog.Accepted);
                    break;
                case { IsRefusal: true } when alerts.Length > 1: // bisect, to find the one that it refuses
                    requests.InsertRange(next + 1, alerts.Chunk((alerts.Length + 1) / 2));
                    continue;
                case { IsRefusal: true, Reason: var reason } when alerts is [var alert]:
                    if (backlog.Refused(alert, reason, clock.GetUtcNow()))
                        LogRefused(log, receiver.Name, alert.Key.Name, alert.Key.Subject, reason);
                    break;
                case var other:
                    failure = other.Reason;
                    Array.ForEach(alerts, backlog.Failed);
                    break;
            }

            if (failure is not null || clock.GetElapsedTime(began) > RoundBudget)
                break;
        }

        var schedule = backlog.Schedule;
        if (failure is not null && !schedule.KeepsFailing)
            LogFailed(log, receiver.Name, failure);
        schedule.Attempted(failure is null, clock.GetUtcNow());
        return new(
            receiver,
            accepted,
            failure ?? backlog.Problem,
            schedule.KeepsFailing || backlog.Problem is not null
        );
    }

    async Task<Notification> NotificationAsync(Receiver receiver, Alert alert, CancellationToken token)
    {
        if (!receiver.SendsLogs || alert is not { EndsAt: null, Content.Log: { } source })
            return new(alert);
        if (!_logs.TryGetValue(alert.Id, out var lines))
            _logs[alert.Id] = lines = await evidence.LogAsync(source, token);
        return new(alert, lines);
    }

    [LoggerMessage(7950, LogLevel.Warning, "Delivery to the alert receiver {Receiver} failed; will retry: {Failure}")]
    static partial void LogFailed(ILogger log, string receiver, string failure);

    [LoggerMessage(
        7957,
        LogLevel.Warning,
        "The alert receiver {Receiver} refused {Alert} of {Subject}; will retry: {Failure}"
    )]
    static partial void LogRefused(ILogger log, string receiver, string alert, ResourceKey subject, string failure);

    [LoggerMessage(
        7958,
        LogLevel.Warning,
        "The alert receiver {Receiver} refused the resolution of {Alert} of {Subject}; dropping it"
    )]
    static partial void LogAbandoned(ILogger log, string receiver, string alert, ResourceKey subject);
}
