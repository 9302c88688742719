using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.CustomResources;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Store;

namespace Orchestrator.ApiServer.CustomResources;

/// <summary>Writes the status of CustomResourceDefinitions, and deletes the objects of one that is deleted.</summary>
sealed class CrdController(ClusterStore store, RequestPipeline pipeline, TimeProvider clock) : ILeaderTask
{
    const string Author = "CustomResourceDefinitions";

    /// <summary>Objects that go in one command: a revision keeps all of them as they were.</summary>
    const int BatchSize = 250;

    public async Task RunAsync(Fence fence, CancellationToken token)
    {
        while (true)
        {
            var state = store.Current;
            var claims = NameClaim.Resolve(state.All<Resource>(Crds.StorageName), pipeline.Registry);

            // A write that is rejected lost against a change which starts the next round.
            foreach (
                var operations in claims
                    .Select(claim => Decide(state, claim, clock.GetUtcNow()))
                    .Where(each => each.Count > 0)
            )
                await pipeline.WriteAsync(Author, fence, operations, token);
            var emptying = claims.Select(KindToDelete).ToHashSet();
            await store.ChangeAsync(
                state.Revision,
                change =>
                    change.Key.Kind == Crds.StorageName
                    || emptying.Contains(change.Key.Kind)
                    || (
                        change.Key.Kind == Record.KindName
                        && change.Key.Name.StartsWith(ClusterVersion.RecordPrefix, StringComparison.Ordinal)
                    ),
                token
            );
        }
    }

    static List<Operation> Decide(ClusterState state, NameClaim claim, DateTimeOffset now)
    {
        var (crd, metadata) = (claim.Definition, claim.Definition.Resource.Metadata);
        if (CrdStatus.Of(claim, now) is var status && !JsonNode.DeepEquals(status, crd.Status))
            return [new UpdateStatus(CrdStatus.Carrying(crd, status))];
        if (!crd.IsTerminating || !metadata.Finalizers.Contains(Crds.CleanupFinalizer))
            return [];
        var left = KindToDelete(claim) is { } kind ? state.All<Resource>(kind) : [];
        return left.Any()
            ?
            [
                .. left.Where(each => each.Metadata.DeletionTimestamp is null)
                    .Take(BatchSize)
                    .Select(each => new Delete(each.Key, each.Metadata.Uid)),
            ]
            :
            [
                new Update(
                    crd.Resource with
                    {
                        Metadata = metadata with
                        {
                            Finalizers = [.. metadata.Finalizers.Except([Crds.CleanupFinalizer])],
                        },
                    }
                ),
            ];
    }

    /// <summary>The kind of a CRD that is not served is another's, and one that is also built in stays with its objects.</summary>
    static string? KindToDelete(NameClaim claim) =>
        claim is { IsServed: true, Definition: { IsTerminating: true, ExtendsBuiltIn: false } crd }
            ? Kinds.StorageName(crd.Storage.ApiVersion, crd.Names.Kind)
            : null;
}
