namespace Orchestrator.Gameday;

/// <summary>The checks of a timeline. Each returns its violations. Pure.</summary>
static class Invariants
{
    /// <summary>How long after its cause was removed an accident still excuses a failure.</summary>
    const int RecoverySeconds = 30;

    const int OutageSeconds = 30;

    /// <summary>A problem fires after 15 s, and a delivery may be retried.</summary>
    const int AlertDelaySeconds = 30;

    public static bool IsDuringAccident(Timeline timeline, double from, double to) =>
        timeline.Accidents.Any(each => each.Overlaps(from - RecoverySeconds, to));

    public static IEnumerable<string> FailedSiteRequests(Timeline timeline) =>
        from request in timeline.Requests
        where request is { Name: Clients.Site, Error: not null }
        where !IsDuringAccident(timeline, request.Start, request.End)
        select $"{request}";

    public static IEnumerable<string> UnreportedOutages(Timeline timeline)
    {
        foreach (var outage in Outages(timeline).Where(each => each.End - each.Start > OutageSeconds))
        {
            // A status counts if the client had failed for long enough before it, and still failed after it.
            if (
                timeline.Statuses.FirstOrDefault(each =>
                    each.Error is null && each.Start > outage.Start + OutageSeconds && each.End < outage.End
                ) is
                { } silent
            )
                yield return $"`orch status` named no problem at {silent.Start:0} s, during {outage}";

            // With all servers off nobody can alert; the heartbeat URL is for that.
            var since = timeline
                .Accidents.Where(each =>
                    each.Name == nameof(Accident.Blackout) && each.Overlaps(outage.Start - RecoverySeconds, outage.End)
                )
                .Select(each => each.End)
                .Append(outage.Start)
                .Max();
            if (
                outage.End - since > OutageSeconds
                && !timeline.Alerts.Values.Any(each => each.Overlaps(outage.Start, outage.End + AlertDelaySeconds))
            )
                yield return $"no alert fired for {outage}";
        }
    }

    /// <summary>From the first to the last of a client's consecutive failed requests.</summary>
    public static IEnumerable<Entry> Outages(Timeline timeline)
    {
        List<Entry> outages = [];
        foreach (var client in timeline.Requests.GroupBy(each => each.Name))
        {
            Entry? current = null;
            foreach (var request in client)
            {
                if (request.Error is null)
                    current = null;
                else if (current is null)
                    outages.Add(current = request with { End = request.Start });
                else
                    current.End = request.Start;
            }
        }

        return outages.OrderBy(each => each.Start);
    }

    /// <summary>A number that was acknowledged twice was lost in between.</summary>
    public static IEnumerable<string> LostWrites(
        string client,
        IEnumerable<string> acknowledged,
        IEnumerable<string> stored
    )
    {
        var remaining = stored.ToHashSet();
        return [.. acknowledged.Where(each => !remaining.Remove(each)).Select(each => $"{client}: write {each}")];
    }
}
