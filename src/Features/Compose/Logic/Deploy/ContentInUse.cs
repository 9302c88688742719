using Orchestrator.Compose.Conversion;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Compose.Deploy;

/// <summary>A ConfigMap or Secret of an application that its present release does not use, and that must stay.</summary>
/// <param name="Outsiders">
/// The workloads outside the application that name it. Empty if only something of its own has yet to finish.
/// </param>
/// <param name="Successor">The version that the release uses; null if it has none.</param>
public sealed record ContentInUse(ResourceKey Key, IReadOnlyList<ResourceKey> Outsiders, string? Successor)
{
    /// <summary>Null without outsiders, since the application's own pods end by themselves.</summary>
    public string? Warning =>
        Outsiders.Count == 0
            ? null
            : $"{NameOf(Key)} has an earlier release's values, and is kept for {string.Join(", ", Outsiders.Select(NameOf))}"
                + (Successor is null ? "" : $"; this release's are in {NameOf(Key with { Name = Successor })}")
                + (
                    Outsiders.Any(each => each.Kind == CronJob.KindName)
                        ? ". A service with x-schedule in the Compose file follows each release"
                        : ". A service in the Compose file follows each release"
                );

    /// <param name="release">The objects that were applied.</param>
    /// <param name="live">The application's objects.</param>
    /// <param name="users">All workloads and pods of the namespace, read after the release was applied.</param>
    public static List<ContentInUse> Find(
        IReadOnlyList<Resource> release,
        IEnumerable<Resource> live,
        IEnumerable<Resource> users
    )
    {
        var current = release.SelectMany(ProjectChanges.Needs).Concat(release.Select(each => each.Key)).ToHashSet();
        var byContent = users
            .SelectMany(NeedsOf, (user, key) => (user, key))
            .ToLookup(each => each.key, each => each.user);
        return
        [
            .. from content in live
            where content is Secret or ConfigMap && !current.Contains(content.Key)
            let outside = byContent[content.Key].ToLookup(user => ProjectOf(user) != ProjectOf(content))
            // The application's other workloads have been replaced, or are removed with the content.
            where outside[true].Any() || outside[false].Any(user => user is Pod or Job)
            select new ContentInUse(
                content.Key,
                [.. outside[true].Where(user => user.Metadata.Controller() is null).Select(user => user.Key)],
                current
                    .Where(key => key.Kind == content.Kind && BaseName(key.Name) == BaseName(content.Name))
                    .Select(key => key.Name)
                    .Min(StringComparer.Ordinal)
            ),
        ];
    }

    /// <summary>A pod that is being deleted counts, since it may be finishing its work.</summary>
    static IEnumerable<ResourceKey> NeedsOf(Resource user) =>
        user switch
        {
            Pod pod => pod.IsTerminal() ? [] : pod.Spec.References(pod.Namespace),
            Job job when job.IsFinished() => [],
            _ => ProjectChanges.Needs(user),
        };

    static string? ProjectOf(Resource resource) =>
        resource.Metadata.Labels.GetValueOrDefault(ComposeNames.ProjectLabel);

    static string BaseName(string name) => ReleaseHandover.Version().Replace(name, "");

    static string NameOf(ResourceKey key) => $"{key.Kind.ToLowerInvariant()}/{key.Name}";
}
