using System.Text.Json.Nodes;
using Grpc.Core;
using Orchestrator.Cli.Commands.Troubleshooting;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Dashboard.Hosting;
using Orchestrator.Contracts;

namespace Orchestrator.Cli.Dashboard.Views;

/// <summary>What every view shows of the cluster itself.</summary>
static class ClusterViews
{
    static readonly TimeSpan Interval = TimeSpan.FromSeconds(4);
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public static Task SendKindsAsync(BrowserCall call) =>
        call.SendAsync(
            KnownKinds
                .Served.Select(kind => new JsonObject
                {
                    ["id"] = kind.StorageName,
                    ["kind"] = kind.Kind,
                    ["group"] = kind.Group,
                    ["namespaced"] = kind.Namespaced,
                })
                .ToJson()
        );

    /// <summary>Once, because it simulates the loss of every machine.</summary>
    public static async Task SendRisksAsync(ClusterConnection cluster, BrowserCall call) =>
        await call.SendAsync(
            RiskReport.ToJson(await cluster.AssessRisksAsync(new() { Namespace = call.Text("namespace") }, call.Token))
        );

    /// <summary>Polls, because a watch stays quiet when its server has lost the quorum.</summary>
    public static async Task FollowAsync(ClusterConnection cluster, BrowserCall call)
    {
        for (; ; await Task.Delay(Interval, call.Token))
        {
            JsonObject state;
            try
            {
                var reply = await VersionAsync(cluster, call.Token);
                state = new() { ["version"] = reply.Version, ["leader"] = reply.Leader };
            }
            catch (Exception failure)
                when (failure is CliException or RpcException && !call.Token.IsCancellationRequested)
            {
                state = new() { ["error"] = CallError.Of(failure).ToJson() };
            }

            await call.SendIfChangedAsync(state);
        }
    }

    public static Task<VersionReply> VersionAsync(ClusterConnection cluster, CancellationToken token) =>
        cluster.AskAsync(client =>
            client.VersionAsync(new(), deadline: DateTime.UtcNow + Timeout, cancellationToken: token).ResponseAsync
        );
}
