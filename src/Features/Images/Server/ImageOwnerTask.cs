using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Reconcile;
using Orchestrator.Store;

namespace Orchestrator.Registry;

/// <summary>
/// Gives an owner to the images that have none: those of earlier releases, and those pushed before their namespace
/// existed. Once, it also grants each namespace what its workloads already use.
/// </summary>
sealed class ImageOwnerTask(ClusterStore store, RequestPipeline pipeline, TimeProvider clock)
    : ReconcileTask("image-owners", store, pipeline, clock)
{
    /// <summary>Each takes up to two operations, and a round must not be cut short.</summary>
    const int BatchSize = 100;

    protected override bool Concerns(Change change) =>
        change is { Before: null, After: Namespace }
        || (
            change.Key.Kind == Record.KindName
            && (
                change.Key.Name.StartsWith(ClusterVersion.RecordPrefix, StringComparison.Ordinal)
                || (RegistryEntry.From(change.After) is ManifestEntry manifest && LacksOwner(manifest))
            )
        );

    protected override IEnumerable<Operation> Decide(ClusterState state, Ids ids) => Next(state, Now, ids.Uid());

    /// <returns>None when all is done.</returns>
    internal static IReadOnlyList<Operation> Next(ClusterState state, DateTimeOffset now, string id)
    {
        if (!ClusterVersion.IsCurrent(state))
            return [];
        RegistryTransaction transaction = new(state, now, id);
        var index = transaction.Index;
        foreach (var (manifest, owner) in NewOwners(index).Take(BatchSize))
            ImageOwnership.Put(transaction, manifest, [owner]);
        if (transaction.Count > 0 || ImageOwnership.IsEnforced(state))
            return transaction.Operations();

        List<Operation> grants = [.. Grants(index).Take(BatchSize)];
        Record start = new()
        {
            Metadata = new() { Name = OwnershipStart.Key.Name, Uid = id },
        };
        return grants.Count < BatchSize ? [.. grants, new Create(start)] : grants;
    }

    static bool LacksOwner(ManifestEntry manifest) =>
        manifest.Owners?.Contains(ImageOwnership.Next) != false
        && NamespaceImages.NamespaceOf(manifest.Repository).Length > 0;

    static IEnumerable<(ManifestEntry, string)> NewOwners(RegistryIndex index)
    {
        foreach (
            var same in index
                .Manifests()
                .Where(LacksOwner)
                .GroupBy(each => NamespaceImages.NamespaceOf(each.Repository))
        )
        {
            var home = ImageOwnership.NamespaceNamed(index.State, same.Key);
            var used = ManifestsUsedIn(index, same.Key);
            foreach (var manifest in same)
            {
                // An earlier release recorded nothing, and what is older than the namespace may be another team's.
                var isUnclaimed = manifest.Owners is not null;
                if (
                    home?.Metadata is { Uid: { } uid, DeletionTimestamp: null } metadata
                    && (isUnclaimed || !(manifest.Pushed < metadata.CreationTimestamp) || used.Contains(manifest.Key()))
                )
                    yield return (manifest, uid);
                else if (!isUnclaimed)
                    yield return (manifest, ImageOwnership.Unknown);
            }
        }
    }

    static HashSet<ResourceKey> ManifestsUsedIn(RegistryIndex index, string @namespace) =>
        [
            .. index
                .WithEntries(
                    ImageUsage
                        .Of(index.State, @namespace)
                        .References.Select(image => index.Resolve(image.Repository, image.Reference))
                        .OfType<ManifestEntry>()
                )
                .Select(manifest => manifest.Key()),
        ];

    static IEnumerable<Operation> Grants(RegistryIndex index) =>
        from home in index.State.All<Namespace>(Namespace.KindName)
        where !home.IsBeingDeleted()
        let used = ImageUsage.WorkloadsIn(index.State, home.Name).SelectMany(each => ImageOwnership.UsedBy(each, index))
        let missing = ImageOwnership.Missing(index, home, used.Distinct()).ToList()
        where missing.Count > 0
        select new Update(ImageGrant.Write(home, [.. ImageGrant.Of(home), .. missing]));
}
