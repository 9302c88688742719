using Orchestrator.Compose.Loading;
using Orchestrator.Testing;

namespace Orchestrator.Compose.Tests;

/// <summary>The example project, or with ORCH_COMPOSE_PROJECTS=DIR every Compose file below that directory.</summary>
static class PublishedProjects
{
    public static IReadOnlyList<ProjectOptions> All()
    {
        var root = Environment.GetEnvironmentVariable("ORCH_COMPOSE_PROJECTS") ?? RepoRoot.Below("manifests");
        List<ProjectOptions> projects =
        [
            .. from file in Directory
                .EnumerateFiles(root, "*.y*ml", SearchOption.AllDirectories)
                .Order(StringComparer.Ordinal)
            where
                File.Exists(file)
                && File.ReadLines(file).Any(line => line.StartsWith("services:", StringComparison.Ordinal))
            select new ProjectOptions(Path.GetDirectoryName(file)!, TestProject.Shell)
            {
                Files = [file],
                Profiles = ["*"],
                AllowedPaths = [root],
            },
        ];
        Assert.NotEmpty(projects);
        return projects;
    }
}
