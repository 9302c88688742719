using System.Text.RegularExpressions;
using Orchestrator.Testing;

namespace Orchestrator.Architecture;

public sealed partial class ClaimRuleTests
{
    [Fact]
    public void Only_the_state_machine_gives_a_claim_a_volume_on_a_node() =>
        Assert.Equal(
            ["ClaimMachine.cs"],
            Directory
                .EnumerateFiles(RepoRoot.Below("src"), "*.cs", SearchOption.AllDirectories)
                .Where(file => Binding().IsMatch(File.ReadAllText(file)))
                .Select(Path.GetFileName)
        );

    [GeneratedRegex(@"new Update\(\w+\.On\(|[cC]laim\.On\([\w.]+, (?!null)")]
    private static partial Regex Binding();
}
