using Orchestrator.Compose.Conversion;
using Orchestrator.Compose.Loading;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Compose;

/// <summary>Decides which of a project's objects <c>up</c> and <c>down</c> delete.</summary>
/// <param name="Before">Workloads. Their pods have to be gone before the rest.</param>
/// <param name="After">What no remaining workload needs.</param>
/// <param name="Orphans">Services that are not in the file, and stay.</param>
public sealed record ProjectChanges(
    IReadOnlyList<Resource> Before,
    IReadOnlyList<Resource> After,
    IReadOnlyList<string> Orphans
)
{
    /// <summary>Never deletes a claim.</summary>
    /// <param name="changed">The ConfigMaps and Secrets that get other content.</param>
    /// <param name="rerunJobs">Also those that have neither changed nor failed.</param>
    public static ProjectChanges OfUp(
        Project project,
        ConvertedProject converted,
        IReadOnlyList<Resource> live,
        IReadOnlySet<ResourceKey> changed,
        bool removeOrphans,
        bool rerunJobs
    )
    {
        var wanted = converted.Objects.ToDictionary(each => each.Resource.Key, each => each.Resource);
        var orphans = OrphansOf(project, live);
        HashSet<string?> managed =
        [
            .. project.Selected.Select(ComposeNames.LabelValue),
            .. removeOrphans ? orphans : [],
        ];
        var stale = live.Where(each => !wanted.ContainsKey(each.Key) && each is not PersistentVolumeClaim).ToList();
        var changes = Of(stale, managed, wanted.Values.Concat(live.Where(each => !managed.Contains(ServiceOf(each)))));
        return changes with
        {
            Before = [.. changes.Before, .. live.OfType<Job>().Where(IsReplaced)],
            Orphans = removeOrphans ? [] : orphans,
        };

        bool IsReplaced(Job job) =>
            wanted.TryGetValue(job.Key, out var next)
            && (rerunJobs || job.IsFailed() || HashOf(job) != HashOf(next) || Needs(next).Any(changed.Contains));
    }

    /// <param name="services">All of the file's if empty.</param>
    public static ProjectChanges OfDown(
        Project project,
        IReadOnlyList<string> services,
        IReadOnlyList<Resource> live,
        bool removeOrphans,
        bool removeVolumes
    )
    {
        var orphans = OrphansOf(project, live);
        var named =
            services.Count > 0
                ? services.Select(ComposeNames.LabelValue)
                : live.Select(ServiceOf).OfType<string>().Except(orphans);
        HashSet<string?> removed = [.. named, .. removeOrphans ? orphans : []];
        var staying = live.Where(each => !removed.Contains(ServiceOf(each))).ToList();
        // With service names, only the volumes of those services.
        var own = live.Except(staying).SelectMany(Needs).ToHashSet();
        var candidates = live.Where(each =>
            each is not PersistentVolumeClaim || (removeVolumes && (services.Count == 0 || own.Contains(each.Key)))
        );
        var external = project.Root is null ? [] : ExternalKeys(project, live);
        return Of([.. candidates.Where(each => !external.Contains(each.Key))], removed, staying) with
        {
            Orphans = removeOrphans ? [] : orphans,
        };
    }

    /// <summary>Null for what several services may share.</summary>
    public static string? ServiceOf(Resource resource) =>
        resource.Metadata.Labels.GetValueOrDefault(ComposeNames.ServiceLabel);

    /// <summary>Null if it is no workload.</summary>
    public static PodSpec? PodSpecOf(Resource resource) =>
        resource switch
        {
            Deployment deployment => deployment.Spec.Template.Spec,
            DaemonSet set => set.Spec.Template.Spec,
            Job job => job.Spec.Template.Spec,
            _ => null,
        };

    static ProjectChanges Of(List<Resource> candidates, HashSet<string?> services, IEnumerable<Resource> staying)
    {
        var needed = staying.SelectMany(Needs).ToHashSet();
        var doomed = candidates
            .Where(each => ServiceOf(each) is { } service ? services.Contains(service) : !needed.Contains(each.Key))
            .ToLookup(each => PodSpecOf(each) is not null);
        return new([.. doomed[true]], [.. doomed[false]], []);
    }

    /// <summary>What the project created once and now calls external is no longer its own.</summary>
    static HashSet<ResourceKey> ExternalKeys(Project project, IReadOnlyList<Resource> live) =>
        live.Count == 0 ? [] : new ProjectScope(project, new(live[0].Namespace)).ExternalKeys();

    static List<string> OrphansOf(Project project, IReadOnlyList<Resource> live) =>
        project.Defined is null
            ? []
            :
            [
                .. live.Select(ServiceOf)
                    .OfType<string>()
                    .Except(project.Defined.Select(ComposeNames.LabelValue))
                    .Order(StringComparer.Ordinal),
            ];

    static IEnumerable<ResourceKey> Needs(Resource workload) =>
        PodSpecOf(workload) is { } spec
            ? spec.References(workload.Namespace).Concat(spec.Claims(workload.Namespace))
            : [];

    static string? HashOf(Resource job) => job.Metadata.Annotations.GetValueOrDefault(ComposeNames.SpecHashAnnotation);
}
