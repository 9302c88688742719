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

    /// <summary>From its first success on, since the operation before may have moved the shop's only pod.</summary>
    public static IEnumerable<string> FailedRequestsDuringDeploys(Timeline timeline) =>
        from deploy in timeline.Operations
        where deploy.Name is nameof(Operation.FolderDeploy) or nameof(Operation.BadFolderDeploy)
        from request in timeline
            .Requests.Where(each => each.Name == Clients.Shop && deploy.Overlaps(each.Start, each.Start))
            .SkipWhile(each => each.Error is not null)
        where request.Error is not null && !IsDuringAccident(timeline, request.Start, request.End)
        select $"{request}";

    /// <summary>A bad deploy counts as an accident, and so do a long outage and a reboot that stops a client's only pod.</summary>
    public static IEnumerable<string> FalseAlerts(Timeline timeline)
    {
        List<Entry> causes =
        [
            .. timeline.Accidents,
            .. timeline.Operations.Where(each =>
                each.Name is nameof(Operation.BadDeploy) or nameof(Operation.BadFolderDeploy)
            ),
            .. LongOutages(timeline),
            .. Outages(timeline)
                .Where(outage =>
                    timeline.Operations.Any(each =>
                        each.Name.StartsWith(nameof(Operation.Reboot), StringComparison.Ordinal)
                        && each.Overlaps(outage.Start, outage.End)
                    )
                ),
        ];
        return from alert in timeline.Alerts.Values
            where !causes.Any(each => each.Overlaps(alert.Start - RecoverySeconds - AlertDelaySeconds, alert.Start))
            select $"{alert}";
    }

    /// <param name="since">The earlier release records no problems.</param>
    public static IEnumerable<string> UnlistedOutages(Timeline timeline, IReadOnlyList<Entry> listed, double since) =>
        from outage in LongOutages(timeline)
        where outage.Start > since && !listed.Any(each => Explains(each, outage.Start, outage.End))
        select $"{outage}";

    public static IEnumerable<string> UnreportedOutages(Timeline timeline)
    {
        foreach (var outage in LongOutages(timeline))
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
                && !timeline.Alerts.Values.Any(each => Explains(each, outage.Start, outage.End + AlertDelaySeconds))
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

    /// <summary>Of a number that was acknowledged twice, the first write was lost.</summary>
    /// <param name="mayLose">The times whose writes a promotion has reported as lost.</param>
    public static IEnumerable<string> LostWrites(
        string client,
        IEnumerable<Write> acknowledged,
        IEnumerable<string> stored,
        IEnumerable<Entry>? mayLose = null
    )
    {
        var remaining = stored.ToHashSet();
        return
        [
            .. from write in acknowledged.Reverse()
            where !remaining.Remove(write.Value) && mayLose?.Any(each => each.Overlaps(write.Time, write.Time)) != true
            select $"{client}: write {write.Value} at {write.Time:0.0} s",
        ];
    }

    static IEnumerable<Entry> LongOutages(Timeline timeline) =>
        Outages(timeline).Where(each => each.End - each.Start > OutageSeconds);

    // A jump of a clock is reported for 15 minutes, and would cover any outage in them.
    static bool Explains(Entry report, double from, double to) =>
        report.Overlaps(from, to) && !report.Name.Contains("clock has jumped", StringComparison.Ordinal);
}
