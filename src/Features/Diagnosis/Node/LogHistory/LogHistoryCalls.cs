using Google.Protobuf;
using Orchestrator.Contracts;
using Orchestrator.NodeAgent.Logs.History;
using Orchestrator.NodeAgent.Uplink;
using Orchestrator.NodeAgent.Volumes;

namespace Orchestrator.NodeAgent.Streams;

/// <summary>Serves a server's calls to search and to purge logs.</summary>
sealed class LogHistoryCalls(LogSearcher searcher, LogPurger purger)
{
    /// <summary>Each has a thread, and a block of every container that it reads.</summary>
    const int MaxSearches = 8;

    /// <summary>Batches that the server has not acknowledged. It merges all nodes, and must not buffer much of each.</summary>
    const int Window = 2;

    /// <summary>Sent batches have survived a collection, and the runtime would let tens of MiB of them pile up.</summary>
    const long MaxGarbageBytes = 4 << 20;

    int _searches;

    public async Task SearchAsync(Asker asker, LogSearch request, CancellationToken cancel)
    {
        RequireNamespace(request.Scope);
        try
        {
            if (Interlocked.Increment(ref _searches) > MaxSearches)
                throw new IOException($"it is already running {MaxSearches} log searches");
            await using var acknowledgements = asker.ReceiveAsync(cancel).GetAsyncEnumerator(cancel);
            await DiskWork.RunAsync(() =>
            {
                var (sent, heap) = (0L, GC.GetTotalMemory(forceFullCollection: false));
                foreach (var batch in searcher.Search(request))
                {
                    if (
                        batch.CalculateSize() > 0
                        && ++sent > Window
                        && !acknowledgements.MoveNextAsync().AsTask().GetAwaiter().GetResult()
                    )
                        throw new IOException("the server ended the search");
                    asker.SendAsync(new Frame { Data = batch.ToByteString() }, cancel).GetAwaiter().GetResult();
                    var used = GC.GetTotalMemory(forceFullCollection: false);
                    heap = Math.Min(heap, used);
                    if (used < heap + MaxGarbageBytes)
                        continue;
                    GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false); // Raft may share this heap
                    heap = GC.GetTotalMemory(forceFullCollection: false);
                }
            });
        }
        finally
        {
            Interlocked.Decrement(ref _searches);
        }
    }

    public async Task PurgeAsync(Asker asker, LogScope scope, CancellationToken cancel)
    {
        RequireNamespace(scope);
        LogPurgeReply reply = new() { Files = await DiskWork.RunAsync(() => purger.Purge(scope)) };
        await asker.SendAsync(new Frame { Data = reply.ToByteString() }, cancel);
    }

    // Servers authorize by namespace, and an empty one would match all.
    static void RequireNamespace(LogScope? scope)
    {
        if (scope is not { Namespace.Length: > 0 })
            throw new ArgumentException("the request names no namespace");
    }
}
