using System.Text.Json.Nodes;
using Grpc.Core;
using Orchestrator.Cli.Commands;
using Orchestrator.Cli.Commands.Troubleshooting;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Dashboard.Hosting;
using Orchestrator.Cli.Diagnosis;
using Orchestrator.Diagnosis;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;

namespace Orchestrator.Cli.Dashboard.Views;

/// <summary><c>orch status</c> and <c>orch why</c>, live, on the objects that the informers hold.</summary>
static class ProblemViews
{
    const int MaxFindings = 200;

    static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>Sends the problems of a namespace, or of the cluster, without logs and history.</summary>
    public static async Task FollowAsync(ClusterConnection cluster, Informers informers, BrowserCall call)
    {
        // Not waited for: an unreachable server takes seconds to tell.
        var (polling, polled) = (
            ServerProblemsAsync(cluster, call.Text("namespace"), call.Token),
            TimeProvider.System.GetTimestamp()
        );
        (List<Finding> Problems, Measurements Measured) servers = ([], Measurements.None);
        for (Inputs? last = null; ; await Task.Delay(Interval, call.Token))
        {
            var inputs = await Inputs.ReadAsync(informers, call.Text("namespace"), call.Token);
            var before = servers;
            if (polling.IsCompleted)
                servers = await polling;
            if (polling.IsCompleted && TimeProvider.System.GetElapsedTime(polled) > Informers.Resync)
                (polling, polled) = (
                    ServerProblemsAsync(cluster, call.Text("namespace"), call.Token),
                    TimeProvider.System.GetTimestamp()
                );
            if (inputs.AreAs(last) && servers == before)
                continue;
            last = inputs;
            var diagnoser = inputs.Diagnose(servers.Measured);
            List<Finding> findings = [.. servers.Problems, .. diagnoser.Problems()];
            await call.SendIfChangedAsync(
                new JsonObject
                {
                    ["findings"] = findings.Take(MaxFindings).Select(each => each.ToJson()).ToJson(),
                    ["total"] = findings.Count(each => !each.InProgress),
                    ["hidden"] = inputs.Hidden.ToJson(),
                    ["unknown"] = FindingText.Unknown(diagnoser).ToJson(),
                    ["error"] = inputs.ByKind[Pod.KindName].Error?.ToJson(),
                }
            );
        }
    }

    /// <summary>Sends one object's finding with its evidence, which is fetched again only when the finding changes.</summary>
    public static async Task FollowWhyAsync(ClusterConnection cluster, Informers informers, BrowserCall call)
    {
        var key = call.Key;
        var (explained, explainedAt) = (default(string), DateTimeOffset.MinValue);
        var (measured, measuredAt) = (Measurements.None, DateTimeOffset.MinValue);
        for (; ; await Task.Delay(Interval * 2, call.Token))
        {
            var inputs = await Inputs.ReadAsync(informers, key.Namespace, call.Token);
            var own = inputs.ByKind.GetValueOrDefault(key.Kind)
                ?? await informers.Of(WatchScope.Of(key)).ReadAsync(call.Token);
            var subject = own.Objects.GetValueOrDefault(WatchedObjects.IdOf(key.Namespace, key.Name));
            if (inputs.Time - measuredAt >= Informers.Resync)
                (measured, measuredAt) = (await MeasureAsync(cluster, key.Namespace, call.Token), inputs.Time);
            var diagnoser = inputs.Diagnose(measured);
            var plain = subject is null
                ? ""
                : string.Concat(diagnoser.ExplainAll(subject).Select(each => each.ToJson()));
            if (plain == explained && inputs.Time - explainedAt < Informers.Resync)
                continue;
            (explained, explainedAt) = (plain, inputs.Time);
            var findings = subject is null
                ? []
                : await new Investigation(cluster, diagnoser).ExplainAsync(subject, call.Token);
            await call.SendIfChangedAsync(
                new JsonObject { ["findings"] = findings.Select(each => each.ToJson()).ToJson() }
            );
        }
    }

    static async Task<Measurements> MeasureAsync(ClusterConnection cluster, string scope, CancellationToken token)
    {
        try
        {
            return await ServerMeasurements.ReadAsync(cluster, scope, token);
        }
        catch (Exception failure) when (failure is CliException or RpcException)
        {
            return Measurements.None; // the page shows the lost connection, and the stream must outlast it
        }
    }

    static async Task<(List<Finding>, Measurements)> ServerProblemsAsync(
        ClusterConnection cluster,
        string scope,
        CancellationToken token
    )
    {
        try
        {
            var (health, measured) = (
                ServerHealth.ReadAsync(cluster, token),
                ServerMeasurements.ReadAsync(cluster, scope, token)
            );
            return (
                [
                    .. (await health).Problems,
                    .. ServerFindings.Backups((await BackupHealth.ReadAsync(cluster, token))?.Problems ?? []),
                ],
                await measured
            );
        }
        catch (Exception failure) when (failure is CliException or RpcException)
        {
            return (
                [new Finding(new("Server", "", cluster.Server.Authority), CallError.Of(failure).Message)],
                Measurements.None
            );
        }
    }

    /// <summary>The objects that a diagnosis reads.</summary>
    sealed record Inputs(Dictionary<string, WatchedObjects> ByKind, DateTimeOffset Time)
    {
        /// <summary>The kinds of which nothing is known.</summary>
        public IEnumerable<string> Hidden =>
            ByKind.Where(each => each.Value is { Error: not null, Objects.IsEmpty: true }).Select(each => each.Key);

        public static async Task<Inputs> ReadAsync(Informers informers, string @namespace, CancellationToken token)
        {
            var lists = await Task.WhenAll(
                Diagnoser.Kinds.Select(kind =>
                {
                    var fields = kind == TransientKinds.Event ? "type=Warning" : "";
                    var scope = new WatchScope(kind, KnownKinds.Of(kind).Namespaced ? @namespace : "", fields);
                    return informers.Of(scope).ReadAsync(token);
                })
            );
            return new(Diagnoser.Kinds.Zip(lists).ToDictionary(), TimeProvider.System.GetUtcNow());
        }

        /// <summary>Time counts too: what is slow to start becomes a problem without any change.</summary>
        public bool AreAs(Inputs? earlier) =>
            earlier is not null
            && Time - earlier.Time < Informers.Resync
            && ByKind.All(each => ReferenceEquals(each.Value, earlier.ByKind[each.Key]));

        public Diagnoser Diagnose(Measurements measured) =>
            measured.Diagnose(
                new ClusterView(ByKind.Values.SelectMany(each => each.Objects.Values)) { Hidden = Hidden.ToHashSet() },
                Time
            );
    }
}
