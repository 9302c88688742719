using Orchestrator.Compose.Loading;
using Orchestrator.Compose.Syntax;
using Orchestrator.Manifests.Text;

namespace Orchestrator.Compose.Deploy;

/// <summary>Tells which of an application's variables its services depend on.</summary>
public static class ServiceVariables
{
    /// <summary>By the label of each service, those with a value that its process gets from the Compose file.</summary>
    public static Dictionary<string, string[]> Of(Project project) =>
        project.Selected.ToDictionary(Conversion.ComposeNames.LabelValue, name =>
            ((string[])["environment", "command", "entrypoint"])
                .SelectMany(key => UsesIn(project, project.Root.Get("services").Get(name).Get(key)))
                .Where(use => use.Value is [_, ..])
                .Select(use => use.Name)
                .Distinct()
                .ToArray()
        );

    /// <summary>Those that go into images, where only a new build changes them.</summary>
    public static IEnumerable<string> OfBuilds(Project project) =>
        Selected(project).SelectMany(service => UsesIn(project, service.Get("build"))).Select(use => use.Name);

    /// <summary>Whether the Compose file names it anywhere, or a service has it from an env file.</summary>
    public static bool IsUsed(Project project, string name) =>
        project.VariableUses.SelectMany(same => same).Any(use => use.Name == name)
        || Selected(project).Any(service => service.Get("environment").Get(name)?.Tag == Schema.EnvFileTag);

    /// <summary>Compose takes a variable that is not set as empty, which for a password opens the door.</summary>
    internal static void RequireAll(Project project)
    {
        // A value that became empty may have been dropped from the project, so its place alone does not tell.
        var skipped = (project.Defined ?? []).Except(project.Selected).Select(name => $"services.{name}.").ToList();
        var used = Selected(project).SelectMany(service => UsesIn(project, service)).ToHashSet();
        foreach (
            var use in project
                .VariableUses.SelectMany(same => same)
                .Where(use => use is { IsRequired: true, Value: null })
        )
        {
            if (
                used.Contains(use)
                || !skipped.Append("x-").Any(prefix => use.Path.StartsWith(prefix, StringComparison.Ordinal))
            )
                project.Diagnostics.Error(
                    use.Place,
                    use.Path,
                    $"the variable {use.Name} is not set; a first deploy reads it from .env{project.Files.Import?.Suffix}, and later `orch env set` sets it. ${{{use.Name}:-}} may be empty"
                );
        }
    }

    static IEnumerable<Node?> Selected(Project project) => project.Selected.Select(project.Root.Get("services").Get);

    static IEnumerable<VariableUse> UsesIn(Project project, Node? node) =>
        node is ScalarNode
            ? project.VariableUses[node.Place]
            : node.Entries().Select(each => each.Value).Concat(node.Items()).SelectMany(each => UsesIn(project, each));
}
