using Grpc.Core;
using Orchestrator.Contracts;
using Orchestrator.Model.Nodes;

namespace Orchestrator.Volumes.Backups;

/// <summary>Calls a bind mount's node.</summary>
static class MountCalls
{
    static readonly TimeSpan Timeout = TimeSpan.FromHours(12);

    /// <returns>The node's last report.</returns>
    /// <exception cref="IOException">It failed, timed out, or the node is not ready.</exception>
    public static async Task<VolumeReport> AskAsync(
        this VolumeCluster cluster,
        BindMount mount,
        BindMountCall request,
        CancellationToken token
    )
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(token);
        limit.CancelAfter(Timeout);
        var watching = CancelWhenLostAsync(cluster, mount, limit);
        try
        {
            limit.Token.ThrowIfCancellationRequested();
            await using var call = await cluster.Nodes.StartAsync(
                mount.Node,
                new Call { BindMount = new(request) { Path = mount.Path } },
                limit.Token
            );
            VolumeReport report = new();
            await foreach (var data in call.ReadAsync(limit.Token))
                report = VolumeReport.Parser.ParseFrom(data);
            return report;
        }
        catch (Exception failure) when (failure is RpcException or OperationCanceledException)
        {
            token.ThrowIfCancellationRequested();
            throw new IOException(
                mount.ReadyNode(cluster.Current()) is null ? "its node is not ready"
                    : limit.IsCancellationRequested ? "its node was silent, or did not finish in time"
                    : failure.Reason(),
                failure
            );
        }
        finally
        {
            await limit.CancelAsync();
            await watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // A node that hangs keeps its connections.
    static async Task CancelWhenLostAsync(VolumeCluster cluster, BindMount mount, CancellationTokenSource limit)
    {
        for (var state = cluster.Current(); mount.ReadyNode(state) is not null; state = cluster.Current())
            await cluster.ChangeAsync(state.Revision, change => change.Key.Kind == Node.KindName, Timeout, limit.Token);
        await limit.CancelAsync();
    }
}
