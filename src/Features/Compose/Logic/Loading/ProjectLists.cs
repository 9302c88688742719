using Orchestrator.Compose.Conversion;
using Orchestrator.Compose.Syntax;
using Orchestrator.Manifests.Text;

namespace Orchestrator.Compose.Loading;

/// <summary>Lists of names in a project, such as <c>config</c> prints.</summary>
public static class ProjectLists
{
    /// <param name="kind">volumes or networks.</param>
    public static IEnumerable<string> Used(Project project, string kind) =>
        project
            .Root.Get(kind)
            .Entries()
            .Select(each => each.Key)
            .Intersect(
                project
                    .Selected.Select(name => project.Root.Get("services").Get(name).Get(kind))
                    .SelectMany(uses =>
                        uses.Entries().Select(each => each.Key).Concat(uses.Items().Select(VolumeOf).OfType<string>())
                    )
            );

    public static IEnumerable<string> Profiles(Project project) =>
        project
            .Root.Get("services")
            .Entries()
            .SelectMany(service => service.Value.Get("profiles").Items().Select(Nodes.Text))
            .OfType<string>()
            .Distinct()
            .Order(StringComparer.Ordinal);

    public static IEnumerable<string> Images(Project project) =>
        project.Selected.Select(name =>
            project.Root.Get("services").Get(name).Get("image").Text()
            ?? $"{ComposeNames.ObjectName(project.Name ?? "")}-{ComposeNames.ObjectName(name)}"
        );

    /// <summary>The services whose logs <c>up</c> follows.</summary>
    public static IEnumerable<string> Attached(Project project) =>
        project.Selected.Where(name => project.Root.Get("services").Get(name).Get("attach").Text() != "false");

    public static IEnumerable<string> Variables(Project project) =>
        project.Variables.Select(each => $"{each.Key}={each.Value}").Order(StringComparer.Ordinal);

    static string? VolumeOf(Node mount) => mount.Get("type").Text() == "volume" ? mount.Get("source").Text() : null;
}
