using Grpc.Core;
using Orchestrator.ApiServer.Admission;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.ApiServer.Rollbacks;
using Orchestrator.Contracts;
using Orchestrator.Store;

namespace Orchestrator.ApiServer.Grpc;

/// <summary>Writes that have passed authorization and admission as a whole, and are larger than a transaction.</summary>
public sealed partial class ClusterService
{
    async Task<ApplyReply> ApplyInPartsAsync(
        ServerCallContext context,
        List<ReadOnlyMemory<byte>> objects,
        IEnumerable<WriteStep> steps
    )
    {
        List<WriteOutcome> outcomes = [];
        await WriteInPartsAsync(
            context,
            WriteOrder.Of(steps),
            outcomes,
            "the apply is partly done; repeat it to finish it",
            (draft, indexes) => ManifestWrites.Apply(draft, objects, indexes.Contains)
        );
        var replies = outcomes.ConvertAll(each => each.ToApplyReply(clock.GetUtcNow(), true, VisibleTo(context)));
        return new()
        {
            Objects =
            {
                replies
                    .SelectMany(reply => reply.Objects)
                    .Zip(outcomes.SelectMany(outcome => outcome.Decision.Steps))
                    .OrderBy(each => each.Second.Index)
                    .Select(each => each.First),
            },
            Rollouts =
            {
                replies.SelectMany(reply => reply.Rollouts).DistinctBy(each => (each.Kind, each.Namespace, each.Name)),
            },
        };
    }

    /// <summary>Halves the groups until they fit in a transaction.</summary>
    /// <param name="partlyDone">Precedes the error of any part but the first.</param>
    async Task WriteInPartsAsync<T>(
        ServerCallContext context,
        T[][] groups,
        List<WriteOutcome> done,
        string partlyDone,
        Action<Draft, HashSet<T>> decode
    )
    {
        foreach (var half in groups.Chunk((groups.Length + 1) / 2))
        {
            HashSet<T> part = [.. half.SelectMany(group => group)];
            try
            {
                var write = Write(context, "", draft => decode(draft, part));
                done.Add(await pipeline.WriteAsync(write, context.CancellationToken));
            }
            catch (CommandTooLargeException) when (half.Length > 1)
            {
                await WriteInPartsAsync(context, half, done, partlyDone, decode);
            }
            catch (Exception failure)
                when (done.Count > 0
                    && (failure as RpcException ?? RpcErrors.Translation(failure)) is { Status: var status }
                )
            {
                throw new RpcException(new Status(status.StatusCode, $"{partlyDone}: {status.Detail}"));
            }
        }
    }
}
