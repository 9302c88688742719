using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;
using Orchestrator.Registry;

namespace Orchestrator.Volumes.PartialRestore;

/// <summary>An image in a backup's registry.</summary>
/// <param name="Reference">A tag or a digest.</param>
sealed record SavedImage(string Reference, ManifestEntry Manifest)
{
    public string Repository => Manifest.Repository;

    public bool IsTagged => RepositoryNames.IsTag(Reference);

    /// <summary>Those that the objects name, or that the workloads of custom resources among them did.</summary>
    public static IEnumerable<SavedImage> Of(BackupView view, IEnumerable<Resource> objects)
    {
        RegistryIndex index = new(view.Then);
        return (
            from owner in objects
            from workload in owner is Unstructured ? view.Then.OwnedBy(owner.Metadata.Uid ?? "") : [owner]
            from used in WorkloadTraits.PodSpecOf(workload)?.Images() ?? []
            let image = ImageReference.Parse(used.Name, index)
            where image is not null
            let manifest = index.Resolve(image.Repository, image.Reference)
            where manifest is not null
            select new SavedImage(image.Reference, manifest)
        ).DistinctBy(each => (each.Repository, each.Reference));
    }

    /// <summary>The cluster as it would be with the backup's manifests, and with those of its tags that are gone.</summary>
    public static ClusterState Assumed(BackupView view)
    {
        RegistryIndex then = new(view.Then),
            now = new(view.Now);
        return then.Tags()
            .Where(tag => now.Resolve(tag.Repository, tag.Tag) is null)
            .Concat<RegistryEntry>(then.Manifests())
            .Select(entry => view.Then.Find(entry.Key()))
            .OfType<Resource>()
            .Aggregate(view.Now, (state, record) => state.With(record));
    }

    public BackupItem Item(BackupItem.Types.Outcome outcome) =>
        new()
        {
            Outcome = outcome,
            Kind = "Image",
            Name = RepositoryNames.Display(Repository, Reference),
        };
}
