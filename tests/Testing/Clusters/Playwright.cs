namespace Orchestrator.Testing.Clusters;

/// <summary>The browser tests of the dashboard.</summary>
public static class Playwright
{
    const string Web = "src/Features/Dashboard/Web";

    /// <summary>The command that runs a project of them as the cluster's admin. It works in <see cref="Lan.Outer"/>.</summary>
    /// <param name="variables">More environment variables, as NAME=VALUE.</param>
    public static IReadOnlyList<string> Command(string project, Lan lan, params IReadOnlyList<string> variables) =>
        [
            "env",
            $"ORCH_PROGRAM={Programs.Orch}",
            $"ORCH_SERVER={string.Join(',', lan.Hosts.Select(host => host.Address))}",
            $"ORCH_CONFIG={new Joined(lan).Config}",
            "FORCE_COLOR=0",
            .. variables,
            RepoRoot.Below(Web, "node_modules", ".bin", "playwright"),
            "test",
            $"--config={RepoRoot.Below(Web, "tests")}",
            $"--project={project}",
        ];
}
