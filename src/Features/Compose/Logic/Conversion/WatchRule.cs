using Orchestrator.Compose.Syntax;

namespace Orchestrator.Compose.Conversion;

/// <summary>An entry of <c>develop.watch</c>.</summary>
/// <param name="Path">Absolute.</param>
/// <param name="Actions">Of sync, restart, rebuild and exec.</param>
public sealed record WatchRule(string Path, IReadOnlyList<string> Actions, string Target)
{
    public IReadOnlyList<string> Ignore { get; init; } = [];

    public IReadOnlyList<string> Include { get; init; } = [];

    public bool SyncsAtStart { get; init; }

    public IReadOnlyList<string> Command { get; init; } = [];

    public string? User { get; init; }

    public string? WorkingDirectory { get; init; }

    internal static WatchRule? Read(ProjectScope project, Setting rule)
    {
        var (action, exec) = (rule["action"].Text, rule["exec"]);
        var path = project.Files.Absolute((rule["path"].Text ?? ".").Replace('\0', '?'), project.Project.Directory);
        WatchRule read = new(path, action?.Split('+') ?? [], rule["target"].Text ?? "")
        {
            Ignore = Patterns(rule["ignore"]),
            Include = Patterns(rule["include"]),
            SyncsAtStart = rule["initial_sync"].IsTrue,
            Command = exec["command"].Text is { } line ? ShellWords.Split(line)?.Words ?? [] : exec["command"].Texts,
            User = exec["user"].Text,
            WorkingDirectory = exec["working_dir"].Text,
        };
        var isAllowed = false;
        project.Files.Guard(rule.Place, rule.Path, () => isAllowed = project.Files.IsInProject(path));
        var problem =
            action is not ("sync" or "rebuild" or "restart" or "sync+restart" or "sync+exec")
                ? "its action must be sync, rebuild, restart, sync+restart or sync+exec"
            : rule["path"].Text is null ? "it needs a path"
            : read is { Actions: ["sync", ..], Target: "" } ? "it needs a target"
            : read is { Actions: [_, "exec"], Command: [] } ? "it needs exec.command"
            : !isAllowed ? "its path is outside the project; allow it with --allow-path"
            : null;
        if (problem is not null)
            rule.Warn($"has no effect: {problem}");
        return problem is null ? read : null;

        static IReadOnlyList<string> Patterns(Setting list) => list.Text is { } one ? [one] : list.Texts;
    }
}
