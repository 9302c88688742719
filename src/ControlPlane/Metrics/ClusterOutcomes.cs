using Grpc.Core;
using Orchestrator.Contracts;
using Orchestrator.Model.Outcomes;
using Orchestrator.Model.Tables;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Peering;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Metrics;

/// <summary>Gathers the outcomes of all machines from the servers. It needs no quorum.</summary>
sealed class ClusterOutcomes(
    ClusterStore store,
    HeardMetrics heard,
    PeerClients peers,
    ControlPlaneOptions options,
    TimeProvider clock
)
{
    TimeSpan Timeout => store.Timing.PeerCall;

    /// <summary>This server's own, and those that were reported to it.</summary>
    public async Task<OutcomeReport> LocalAsync(bool runTests, CancellationToken token)
    {
        if (runTests)
            await heard.Outcomes.RunTestsAsync().WaitAsync(token);
        var report = options.Outcomes.Report();
        foreach (var outcome in report.Outcomes)
            outcome.Reporter = options.ServerName;
        report.Outcomes.AddRange(heard.Outcomes.All());
        report.UnixMilliseconds = clock.GetUtcNow().ToUnixTimeMilliseconds();
        return report;
    }

    public async Task<List<OutcomeMessage>> GatherAsync(bool runTests, CancellationToken token)
    {
        var reports = await Task.WhenAll(
            ServerInfo
                .All(store.Current)
                .Where(server => server.Name != options.ServerName)
                .Select(server => RequestAsync(server, runTests, token))
                .Append(LocalAsync(runTests, token))
        );

        // A machine that has changed servers is in two reports.
        return
        [
            .. reports
                .SelectMany(report => report.Outcomes)
                .OrderBy(Age)
                .DistinctBy(each => (each.Reporter, each.Check, each.Kind, each.Namespace, each.Name, each.Target)),
        ];
    }

    /// <summary>A server's own agent compares its clock only with that server's, so servers compare theirs here.</summary>
    /// <returns>Null if the time in a response fits between the request and its arrival.</returns>
    internal static string? Skew(long unixMilliseconds, DateTimeOffset sent, DateTimeOffset received)
    {
        var (theirs, tolerance) = (
            DateTimeOffset.FromUnixTimeMilliseconds(unixMilliseconds),
            Reconcile.Nodes.ClockSkew.Most
        );
        return unixMilliseconds == 0 ? null
            : theirs - received > tolerance ? $"{Durations.Text(theirs - received)} ahead of"
            : sent - theirs > tolerance ? $"{Durations.Text(sent - theirs)} behind"
            : null;
    }

    static int Age(OutcomeMessage outcome) =>
        outcome.ConsecutiveFailures > 0 ? outcome.SecondsSinceFailure : outcome.SecondsSinceSuccess;

    async Task<OutcomeReport> RequestAsync(ServerInfo server, bool runTests, CancellationToken token)
    {
        var deadline = clock.GetUtcNow().UtcDateTime + Timeout + (runTests ? ReportedOutcomes.RoundTimeout : default);
        try
        {
            var sent = clock.GetUtcNow();
            var report = await peers
                .At(new Uri(server.Api))
                .OutcomesAsync(new() { RunTests = runTests }, deadline: deadline, cancellationToken: token);
            if (Skew(report.UnixMilliseconds, sent, clock.GetUtcNow()) is { } skew)
                report.Outcomes.Add(
                    new OutcomeMessage
                    {
                        Reporter = server.Name,
                        Check = DependencyChecks.ClockSkew,
                        ConsecutiveFailures = 1,
                        SecondsSinceFailure = 0,
                        Message = $"{skew} server {options.ServerName}",
                    }
                );
            return report;
        }
        catch (RpcException) when (!token.IsCancellationRequested)
        {
            return new(); // the diagnosis shows its machines as unknown
        }
    }
}
