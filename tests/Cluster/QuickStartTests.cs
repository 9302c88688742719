using System.Text.RegularExpressions;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>Runs the commands of the pages that a new user reads first, as they are printed there.</summary>
public sealed partial class QuickStartTests
{
    /// <summary>What the pages promise of their read-only commands, which are retried until it holds.</summary>
    static readonly Dictionary<string, string> Promised = new()
    {
        ["orch get nodes"] = " Ready ",
        ["curl "] = "Hello from pod hello-",
        ["orch status"] = "hello:2",
        ["orch why"] = "to undo it",
    };

    [CondaFact("helm")]
    public Task The_quick_start_of_the_readme_works() =>
        RunAsync(File.ReadAllText(RepoRoot.Below("README.md")).Split("## Quick start")[1].Split("\n## ")[0]);

    [Fact]
    public Task Getting_started_works() => RunAsync(File.ReadAllText(RepoRoot.Below("docs", "getting-started.md")));

    static async Task RunAsync(string page)
    {
        await using var lan = await Lan.MakeAsync(hosts: 1); // its disposal runs `orchd reset`
        var host = lan.Hosts[0];
        var home = Directory.CreateDirectory($"{lan.Directory}/home").FullName;
        await Shell.RunAsync("cp", "-R", RepoRoot.Below("manifests"), home);
        Directory.CreateSymbolicLink($"{home}/artifacts", RepoRoot.Below("artifacts"));
        var exports =
            $"cd {home}; export HOME={home} ORCH_CONFIG={host.DataDirectory}/admin.json;"
            + "export PATH=$PWD/artifacts/conda/bin:/usr/sbin:/usr/bin:/sbin:/bin;";
        var commands = CodeBlock()
            .Matches(page)
            .SelectMany(block => block.Groups[1].Value.Split('\n'))
            .Select(line => DoneByTestScript().Replace(line.Split(" #")[0], "").Trim())
            .ToList();
        Assert.Contains(commands, each => each.StartsWith("curl ", StringComparison.Ordinal));

        foreach (var command in commands)
        {
            var promise = Promised.FirstOrDefault(each => command.StartsWith(each.Key, StringComparison.Ordinal));
            if (command.StartsWith("export ", StringComparison.Ordinal))
                exports += command + ";";
            else if (command.EndsWith("orchd dev", StringComparison.Ordinal))
            {
                host.Start("dev");
                await PrintsAsync("artifacts/bin/orch get nodes", " Ready ");
            }
            else if (command.EndsWith("orch dashboard", StringComparison.Ordinal))
            {
                await using var dashboard = RunningProgram.Start(InTerminal($"exec {command}"));
                await Eventually.HoldsAsync(
                    () => dashboard.Output.Contains("http://", StringComparison.Ordinal),
                    "the dashboard's address",
                    () => dashboard.Output
                );
            }
            else if (promise.Value is { } text)
                await PrintsAsync(command, text);
            else
                await Shell.RunAsync(InTerminal(command));
        }

        IReadOnlyList<string> InTerminal(string command) =>
            host.Namespace.Enter("env", "-i", "bash", "--norc", "-ec", exports + command);

        Task PrintsAsync(string command, string text)
        {
            ShellResult? last = null;
            return Eventually.HoldsAsync(
                async () =>
                    (last = await Shell.TryAsync(InTerminal(command))).Output.Contains(text, StringComparison.Ordinal),
                $"`{command}` to print \"{text}\"",
                () => $"{last}\n{host.LogTail()}"
            );
        }
    }

    [GeneratedRegex("```sh\n(.*?)\n```", RegexOptions.Singleline)]
    private static partial Regex CodeBlock();

    [GeneratedRegex(@"^\./build\.sh|^apt-get install -y busybox-static &&")]
    private static partial Regex DoneByTestScript();
}
