using Orchestrator.ApiServer.Nodes;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.ControlPlane.Metrics;
using Orchestrator.ControlPlane.Nodes;
using Orchestrator.ControlPlane.Servers;
using Orchestrator.Diagnosis;
using Orchestrator.Diagnosis.Alerts;
using Orchestrator.Diagnosis.Outcomes;
using Orchestrator.Model.Outcomes;
using Orchestrator.ServerCore;
using Orchestrator.Store;
using Orchestrator.Volumes.Backups;

namespace Orchestrator.ControlPlane.Alerts;

/// <summary>Gathers what a diagnosis needs beside objects, for alerts, metrics and <c>orch status</c> alike.</summary>
sealed class ClusterChecks(
    ClusterStore store,
    ServerProbes probes,
    IClusterMetrics metrics,
    ClusterOutcomes outcomes,
    NodeLeases leases,
    ControlPlaneOptions options,
    TimeProvider clock
) : IClusterProblems
{
    public async Task<List<Finding>> AllAsync(CancellationToken token)
    {
        var (usage, servers) = (metrics.GatherAsync(token), probes.AllAsync(token));
        return All(await usage, await servers);
    }

    public async Task<List<OutcomeMessage>> OutcomesAsync(bool runTests, CancellationToken token) =>
        [
            .. (await outcomes.GatherAsync(runTests, token)).Where(each => StateLimits.IsWanted(store.Current, each)),
            .. StateLimits.Measure(store.Current, options, clock.GetUtcNow()),
        ];

    public async Task<OutcomeSet> OutcomesAsync(CancellationToken token) =>
        new((await OutcomesAsync(runTests: false, token)).ConvertAll(each => each.ToOutcome()));

    /// <summary>Without what <c>orch</c> reads by itself.</summary>
    public async Task<List<Finding>> ForClientsAsync(CancellationToken token)
    {
        var (usage, servers) = (metrics.GatherAsync(token), probes.AllAsync(token));
        return
        [
            .. ServerChecks.StaleStatus(store.Current, await usage, leases.Uptime, clock.GetUtcNow()),
            .. ServerChecks
                .Of(store.Current, await usage, await servers, clock.GetUtcNow())
                .Where(each => !each.InProgress),
        ];
    }

    public async Task<(IReadOnlyList<MetricSample> Problems, IReadOnlyList<Outcome> Outcomes)> SamplesAsync(
        MetricsReply usage,
        CancellationToken token
    )
    {
        var gathering = OutcomesAsync(token);
        var servers = await probes.AllAsync(token);
        var checks = All(usage, servers);
        List<ServerReport> reports = [.. servers.Select(each => each.Report())];
        if (!ServerFindings.HasQuorum(reports))
            checks.Add(ServerFindings.QuorumLost(options.ServerName, reports));
        var measured = await gathering;
        var diagnoser = new Measurements(checks, measured).Diagnose(ClusterView.Of(store.Current), clock.GetUtcNow());
        var seen = RootCauses.Observe(diagnoser, [], new HashSet<AlertKey>());
        return ([.. seen.Problems.Select(each => new MetricSample(1, each.Key.Labels()))], measured.All);
    }

    List<Finding> All(MetricsReply usage, ServerProbe[] servers)
    {
        var (state, now) = (store.Current, clock.GetUtcNow());
        List<ServerReport> reports = [.. servers.Select(each => each.Report())];
        return
        [
            .. ServerFindings.Failures(reports),
            .. ServerFindings.Conflicts(reports),
            .. ServerFindings.Backups(ClusterBackupsService.StatusOf(state, now, isAdministrator: true).Problems),
            .. ServerChecks.Of(state, usage, servers, now),
        ];
    }
}
