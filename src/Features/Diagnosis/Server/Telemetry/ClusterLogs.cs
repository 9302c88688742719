using Grpc.Core;
using Orchestrator.ApiServer.Nodes;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Telemetry;
using static Orchestrator.Contracts.LogGap.Types;

namespace Orchestrator.ControlPlane.Telemetry;

/// <summary>Sends a search or a purge to all nodes, since any of them may have run a matching pod.</summary>
sealed class ClusterLogs(INodeGateway gateway, TimeProvider clock)
{
    static readonly TimeSpan PurgeTimeout = TimeSpan.FromMinutes(2);

    /// <summary>Merges the nodes' lines by time, holding one batch of each.</summary>
    /// <param name="known">Gaps that the server knows of by itself.</param>
    public async Task SearchAsync(
        LogSearch search,
        IEnumerable<string> nodes,
        IEnumerable<LogGap> known,
        Func<LogBatch, Task> send,
        CancellationToken token
    )
    {
        List<NodeLogStream> streams = [.. nodes.Select(node => new NodeLogStream(node, search, gateway, clock))];
        LogBatcher batcher = new(search.Tail);
        PriorityQueue<NodeLogStream, long> queue = new();
        var hasExpired = false;
        try
        {
            foreach (var gap in known)
                batcher.Add(gap);
            foreach (
                var (stream, hasLine) in streams.Zip(
                    await Task.WhenAll(streams.Select(each => each.MoveNextAsync(token).AsTask()))
                )
            )
                Requeue(stream, hasLine);
            while (queue.TryDequeue(out var stream, out _))
            {
                var (source, entry) = (stream.Source, stream.Entry);
                var next = stream.MoveNextAsync(token);
                batcher.Add(source, entry);

                // Before a wait, so that a slow search shows its matches as it finds them.
                if (
                    (batcher.IsFull || !next.IsCompleted)
                    && batcher.Take() is ({ Entries.Count: > 0 } or { Gaps.Count: > 0 }) and var batch
                )
                    await send(batch);
                Requeue(stream, await next);
            }

            foreach (var batch in batcher.Finish())
                await send(batch);
        }
        finally
        {
            foreach (var stream in streams)
                await stream.DisposeAsync();
        }

        void Requeue(NodeLogStream stream, bool hasLine)
        {
            foreach (var gap in stream.Gaps)
            {
                if (gap.Reason != Reason.Expired)
                    batcher.Add(gap);
                else if (!hasExpired) // it is the same on every node
                    batcher.Add(new LogGap(gap) { Node = "" });
                hasExpired |= gap.Reason == Reason.Expired;
            }

            stream.Gaps.Clear();
            if (hasLine)
                queue.Enqueue(stream, stream.Entry.Nanoseconds);
        }
    }

    public async Task<LogPurgeReply> PurgeAsync(LogScope scope, IEnumerable<string> nodes, CancellationToken token)
    {
        var replies = await Task.WhenAll(nodes.Select(node => PurgeAsync(scope, node, token)));
        return new()
        {
            Files = replies.Sum(each => each.Files),
            Failures = { replies.SelectMany(each => each.Failures) },
        };
    }

    async Task<LogPurgeReply> PurgeAsync(LogScope scope, string node, CancellationToken token)
    {
        using CancellationTokenSource timeout = new(PurgeTimeout, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(token, timeout.Token);
        try
        {
            await using var call = await gateway.StartAsync(node, new() { PurgeLogs = scope }, either.Token);
            var replies = await call.ReadAsync(either.Token).ToListAsync(either.Token);
            return new() { Files = replies.Sum(data => LogPurgeReply.Parser.ParseFrom(data).Files) };
        }
        catch (Exception failure)
            when (failure is RpcException or OperationCanceledException && !token.IsCancellationRequested)
        {
            return new() { Failures = { NodeLogStream.Unreachable(node, failure) } };
        }
    }
}
