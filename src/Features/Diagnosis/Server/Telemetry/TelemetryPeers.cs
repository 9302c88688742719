using Grpc.Core;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.Contracts.Telemetry;
using Orchestrator.ControlPlane.Metrics;
using Orchestrator.ControlPlane.Nodes;
using Orchestrator.Model.Outcomes;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Peering;
using Orchestrator.Store;
using static Orchestrator.ControlPlane.Telemetry.MetricsStore;

namespace Orchestrator.ControlPlane.Telemetry;

/// <summary>Both sides of the calls by which all servers get the same metrics and incidents, without Raft.</summary>
sealed class TelemetryPeers(
    ClusterStore store,
    PeerClients peers,
    HeardMetrics heard,
    MetricsStore metrics,
    IncidentStore incidents,
    ExportPosition exported,
    Downtime downtime,
    ControlPlaneOptions options,
    TimeProvider clock
) : ITelemetryPeer
{
    const int BatchSize = 500;

    static readonly TimeSpan DayTimeout = TimeSpan.FromMinutes(5);

    public List<ServerInfo> Others => [.. ServerInfo.All(store.Current).Where(each => each.Name != options.ServerName)];

    public MinuteReport Minute(int minute)
    {
        var report = heard.Minutes.Report(minute);
        report.ExportedMinute = exported.Minute;
        report.Downtime = downtime.Last;
        return report;
    }

    /// <summary>This server's report first. Null for a server that did not respond.</summary>
    public async Task<MinuteReport?[]> GatherAsync(int minute, CancellationToken token) =>
        [
            Minute(minute),
            .. await Task.WhenAll(
                Others.Select(server =>
                    TryAsync(server, (peer, call) => peer.MinuteAsync(new() { Minute = minute }, call), token)
                )
            ),
        ];

    /// <summary>Stores them here and on the other servers. One that misses them gets them with its next sync.</summary>
    public async Task PublishAsync(IncidentBatch batch, CancellationToken token)
    {
        var sent = Task.WhenAll(
            Others.Select(server => TryAsync(server, (peer, call) => peer.StoreIncidentsAsync(batch, call), token))
        );
        try
        {
            await TelemetryWork.RunAsync(() => Store(batch));
        }
        finally
        {
            await sent;
        }
    }

    /// <summary>Records the outage from which the servers have returned, unless an earlier leader has.</summary>
    public async Task RecordOutageAsync(CancellationToken token)
    {
        if (Downtime.OutageOf(await GatherAsync(minute: 0, token)) is not { } outage)
            return;
        var known = await TelemetryWork.RunAsync(() =>
            incidents.Incidents(outage.StartMilliseconds, outage.EndMilliseconds, Downtime.IsOutage)
        );
        if (known.Count == 0)
            await PublishAsync(new() { Incidents = { outage } }, token);
    }

    public void Store(IncidentBatch batch)
    {
        if (options.KeepsMetrics)
            incidents.Write(batch);
    }

    public Task StoreAsync(IncidentBatch batch) => TelemetryWork.RunAsync(() => Store(batch));

    public Task SendAsync(
        MetricsSyncRequest request,
        IServerStreamWriter<MetricsBatch> stream,
        CancellationToken token
    ) => TelemetryWork.StreamAsync(NewerMetrics(request), stream, token);

    public Task SendAsync(
        IncidentSyncRequest request,
        IServerStreamWriter<IncidentBatch> stream,
        CancellationToken token
    ) => TelemetryWork.StreamAsync(NewerIncidents(request.SinceMilliseconds), stream, token);

    /// <summary>The minutes of a day that this server has from more reporters than the caller.</summary>
    public IEnumerable<MetricsBatch> NewerMetrics(MetricsSyncRequest request)
    {
        if (!options.KeepsMetrics || !metrics.Days().Contains(request.Day))
            yield break;
        var (own, first) = (metrics.Reporters(request.Day), request.Day * MinutesPerDay);
        var better = Enumerable
            .Range(0, MinutesPerDay)
            .Where(minute => own[minute] > request.Reporters.ElementAtOrDefault(minute));
        foreach (var chunk in better.GroupBy(minute => minute / ChunkMinutes, minute => first + minute))
        {
            Dictionary<SeriesKey, MetricSeries> series = [];
            metrics.Read(chunk.Min(), chunk.Max() + 1, new(), (key, point) =>
            {
                if (!chunk.Contains(point.Minute))
                    return;
                if (!series.TryGetValue(key, out var known))
                    series[key] = known = key.With([]);
                known.Points.Add(point);
            });
            List<MetricsBatch> batches =
            [
                .. series
                    .Values.Chunk(BatchSize)
                    .DefaultIfEmpty([])
                    .Select(some => new MetricsBatch { Series = { some } }),
            ];
            batches[^1].Reporters.Add(chunk.ToDictionary(minute => minute, minute => own[minute - first]));
            foreach (var batch in batches)
                yield return batch;
        }
    }

    public IEnumerable<IncidentBatch> NewerIncidents(long since)
    {
        if (!options.KeepsMetrics)
            yield break;
        foreach (var some in incidents.Incidents(since, long.MaxValue, _ => true).Chunk(BatchSize))
            yield return new() { Incidents = { some } };
        foreach (var some in incidents.Marks(since, long.MaxValue, _ => true).Chunk(BatchSize))
            yield return new() { Marks = { some } };
    }

    /// <summary>Copies what another server has and this one lacks, newest first, while there is room.</summary>
    /// <returns>False if it should be tried again soon.</returns>
    public async Task<bool> SyncAsync(ServerInfo server, long incidentsSince, CancellationToken token)
    {
        var (peer, outcome) = (
            peers.At(new(server.Api)),
            options.Outcomes.For(DependencyChecks.MetricsSync, server.Name)
        );
        try
        {
            using (
                var call = peer.SyncIncidents(new() { SinceMilliseconds = incidentsSince }, Within(DayTimeout, token))
            )
            {
                await foreach (var batch in call.ResponseStream.ReadAllAsync(token))
                    await TelemetryWork.RunAsync(() => incidents.Write(batch));
            }

            var today = MetricPoints.MinuteOf(clock.GetUtcNow()) / MinutesPerDay;
            var oldest = today - (int)options.Telemetry.MetricsRetention.TotalDays - 1;
            for (
                var day = today;
                day >= oldest && !metrics.HasExpired(day) && (day == today || metrics.HasRoom(margin: 1.25));
                day--
            )
            {
                var own = await TelemetryWork.RunAsync(() => metrics.Reporters(day));
                using var call = peer.SyncMetrics(new() { Day = day, Reporters = { own } }, Within(DayTimeout, token));
                await foreach (var batch in call.ResponseStream.ReadAllAsync(token))
                    await TelemetryWork.RunAsync(() => metrics.Write(day, batch));
            }

            outcome.Succeeded();
            return true;
        }
        catch (RpcException failure) when (!token.IsCancellationRequested)
        {
            // A server that is down is reported as such.
            if (failure.StatusCode is StatusCode.Unknown or StatusCode.ResourceExhausted)
                outcome.Failed(ErrorText.Of(failure));
            return false;
        }
    }

    CallOptions Within(TimeSpan timeout, CancellationToken token) =>
        new(deadline: clock.GetUtcNow().UtcDateTime + timeout, cancellationToken: token);

    async Task<T?> TryAsync<T>(
        ServerInfo server,
        Func<Peer.PeerClient, CallOptions, AsyncUnaryCall<T>> call,
        CancellationToken token
    )
        where T : class
    {
        try
        {
            return await call(peers.At(new(server.Api)), Within(store.Timing.PeerCall, token));
        }
        catch (RpcException) when (!token.IsCancellationRequested)
        {
            return null; // a sync makes up for it
        }
    }
}

/// <summary>Keeps SQLite off the thread pool, which Raft and the nodes' heartbeats need.</summary>
static class TelemetryWork
{
    public static Task<T> RunAsync<T>(Func<T> work) =>
        Task.Factory.StartNew(
            work,
            default,
            TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously,
            TaskScheduler.Default
        );

    public static Task RunAsync(Action work) =>
        Task.Factory.StartNew(
            work,
            default,
            TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously,
            TaskScheduler.Default
        );

    public static async Task StreamAsync<T>(
        IEnumerable<T> messages,
        IServerStreamWriter<T> stream,
        CancellationToken token
    )
    {
        using var next = messages.GetEnumerator();
        while (await RunAsync(next.MoveNext))
            await stream.WriteAsync(next.Current, token);
    }
}
