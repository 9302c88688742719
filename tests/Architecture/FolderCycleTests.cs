using System.Text.RegularExpressions;
using Orchestrator.Testing;

namespace Orchestrator.Architecture;

public sealed class FolderCycleTests
{
    /// <summary>The files at a project's root compose its folders, and are no part of the order.</summary>
    [Theory]
    [InlineData("ControlPlane")]
    [InlineData("ServerCore")]
    [InlineData("ApiServer")]
    [InlineData("ApiMachinery")]
    [InlineData("NodeAgent")]
    [InlineData("Ingress")]
    [InlineData("Cli")]
    public void The_folders_of_a_project_use_each_other_in_one_direction(string project)
    {
        var folders = Directory
            .EnumerateDirectories(RepoRoot.Below("src", project))
            .Select(path => Path.GetFileName(path))
            .Except(["bin", "obj"])
            .ToList();
        var uses = folders.ToDictionary(folder => folder, folder => UsedBy(project, folder, folders));
        Assert.Contains(uses.Values, used => used.Count > 0);

        while (uses.Keys.FirstOrDefault(folder => !uses[folder].Overlaps(uses.Keys)) is { } lowest)
            uses.Remove(lowest);
        Assert.Empty(uses.Select(each => $"{each.Key} uses {string.Join(", ", each.Value.Intersect(uses.Keys))}"));
    }

    /// <summary>By a using directive, or by a qualified name such as <c>Nodes.NodeCalls</c>.</summary>
    static HashSet<string> UsedBy(string project, string folder, List<string> folders)
    {
        var text = string.Concat(SourcesOf(project, folder).Select(File.ReadAllText));
        return
        [
            .. folders.Where(other =>
                other != folder
                && (
                    Regex.IsMatch(text, $@"using Orchestrator\.{project}\.{other}\b")
                    || SourcesOf(project, other)
                        .Any(file =>
                            Regex.IsMatch(text, $@"(?<![\w.]){other}\.{Path.GetFileNameWithoutExtension(file)}\b")
                        )
                )
            ),
        ];
    }

    static IEnumerable<string> SourcesOf(string project, string folder) =>
        Directory.EnumerateFiles(RepoRoot.Below("src", project, folder), "*.cs", SearchOption.AllDirectories);
}
