using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orchestrator.Contracts;
using Orchestrator.ControlPlane.Servers;
using Orchestrator.Diagnosis;
using Orchestrator.Diagnosis.Alerts;
using Orchestrator.Model.State;
using Orchestrator.ServerCore;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Alerts;

/// <summary>On every voter: without a quorum there is no leader to alert, so one survivor does, from its own copy.</summary>
sealed partial class QuorumWatch(
    ClusterStore store,
    ServerProbes probes,
    AlertEvidence evidence,
    ControlPlaneOptions options,
    TimeProvider clock,
    ILogger<QuorumWatch> log
) : BackgroundService
{
    /// <summary>
    /// The first by name of the voters that reach each other. A leader goes first: either it has a quorum and only
    /// this server is in trouble, or it sends the alert itself.
    /// </summary>
    public static bool IsSender(string self, IReadOnlyList<ServerProbe> servers) =>
        !servers.Any(each => each.RejectsUs)
        && servers
            .Where(each => each.IsVoter && (each.Name == self || each.Status is not null))
            .OrderBy(each => each.Status?.Role != MemberRole.Leader)
            .FirstOrDefault()
            ?.Name == self;

    /// <summary>
    /// Whether it reaches neither another server nor a receiver. Then it knows nothing about the cluster, and its alert
    /// would arrive only once that is over.
    /// </summary>
    public static async Task<bool> IsCutOffAsync(
        ClusterState state,
        string self,
        IReadOnlyList<ServerProbe> servers,
        CancellationToken token
    )
    {
        if (servers.Count == 1 || servers.Any(each => each.Name != self && each.Status is not null))
            return false;
        var attempts = AlertRecords
            .Settings(state)
            .AlertReceivers.Select(each => AlertSender.CanConnectAsync(state, each, token));
        await foreach (var attempt in Task.WhenEach(attempts))
        {
            if (await attempt)
                return false;
        }

        return true;
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                await AlertRecords.UntilInUseAsync(store, stoppingToken);
                await WatchAsync(stoppingToken);
            }
            catch (Exception failure) // it must not take the server down
            {
                if (!stoppingToken.IsCancellationRequested)
                    LogFailed(failure);
                await Task.Delay(AlertTask.Interval, clock, stoppingToken);
            }
        }
    }

    async Task WatchAsync(CancellationToken token)
    {
        AlertTracker tracker = new([]);
        AlertDispatcher dispatcher = new(tracker, evidence, clock, log);
        using PeriodicTimer timer = new(AlertTask.Interval, clock);
        while (await timer.WaitForNextTickAsync(token) && AlertRecords.InUse(store.Current))
        {
            var (now, isFiring) = (clock.GetUtcNow(), tracker.Firing().Count > 0);
            List<Problem> problems = [];
            if (store.Members.Contains(store.Self) && !await probes.HasQuorumAsync(token))
            {
                var servers = await probes.AllAsync(token);
                var finding = ServerFindings.QuorumLost(options.ServerName, [.. servers.Select(each => each.Report())]);
                if (
                    isFiring
                    || (
                        IsSender(options.ServerName, servers)
                        && !await IsCutOffAsync(store.Current, options.ServerName, servers, token)
                    )
                )
                    problems.Add(new(new(AlertNames.QuorumLost, finding.Subject), [finding]));
            }

            var state = store.Current;
            tracker.Step(new(problems, new HashSet<AlertKey>()), AlertRecords.Settings(state), now, problem =>
                AlertText.Describe(problem)
            );
            // If the alert could not be sent while it lasted, only the resolution is news.
            if (problems.Count == 0 && tracker.Firing().Count > 0)
                continue;
            var inherited = problems.Count > 0 && isFiring ? AlertRecords.Alerts(state) : [];
            await dispatcher.DeliverAsync(state, sendsHeartbeat: false, inherited, token).ToListAsync(token);
        }
    }

    [LoggerMessage(7952, LogLevel.Error, "The watch for a lost quorum failed; restarting it")]
    partial void LogFailed(Exception failure);
}
