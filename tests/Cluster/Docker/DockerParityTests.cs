using Orchestrator.Testing;

namespace Orchestrator.Cluster.Docker;

/// <summary>
/// Each script in Scenarios writes a project and drives it. It must print the same under real Docker as under the
/// engines that its first line names.
/// </summary>
public sealed class DockerParityTests(Engines engines) : IClassFixture<Engines>
{
    public static TheoryData<string> Scenarios => ScriptsIn("Scenarios");

    [CondaTheory("docker-compose")]
    [MemberData(nameof(Scenarios))]
    public async Task A_scenario_prints_what_it_prints_under_Docker(string name)
    {
        var script = $"{Engines.Folder}/Scenarios/{name}";
        var docker = engines.RunAsync(script, "docker");
        foreach (var engine in EnginesOf(script))
        {
            var both = await Task.WhenAll(docker, engines.RunAsync(script, engine));
            Assert.NotEmpty(both[0]);
            Assert.True(both[0] == both[1], $"--- docker\n{both[0]}--- {engine}\n{both[1]}");
        }
    }

    public static TheoryData<string> Checks => ScriptsIn("Checks");

    /// <summary>These have no counterpart under Docker alone, and assert by themselves.</summary>
    [CondaTheory("docker-compose")]
    [MemberData(nameof(Checks))]
    public async Task A_check_passes(string name)
    {
        var script = $"{Engines.Folder}/Checks/{name}";
        await engines.RunAsync(script, Assert.Single(EnginesOf(script)));
    }

    static TheoryData<string> ScriptsIn(string folder) =>
        [.. new DirectoryInfo($"{Engines.Folder}/{folder}").GetFiles("*.sh").Select(file => file.Name).Order()];

    static string[] EnginesOf(string script) =>
        File.ReadLines(script).First().Split(' ') is ["#", "engines:", .. { Length: > 0 } names]
            ? names
            : throw new InvalidDataException($"{script} must start with a line such as \"# engines: node remote\"");
}
