using System.Text.Json.Nodes;
using Orchestrator.Cli.Connection;
using Orchestrator.Contracts.Security;
using Orchestrator.Daemon.Commands;
using Orchestrator.Daemon.Hosting;

namespace Orchestrator.Compatibility;

/// <summary>Configuration written for a release is still understood.</summary>
public sealed class ConfigurationTests
{
    [Theory]
    [MemberData(nameof(Release.Names), MemberType = typeof(Release))]
    public void Client_configs_are_read_with_their_credentials(string name)
    {
        var release = new Release(name);
        using var files = release.Extract();
        foreach (var file in (string[])["client-config.json", "data/admin.json"])
        {
            var config = ConfigFile.Read(files[file]);

            release.AssertNoProblems(
                "its client config reads differently.",
                JsonLoss.Between(JsonNode.Parse(File.ReadAllText(files[file])), JsonNode.Parse(config.ToJson()), file)
            );
            var context = config.ByName[config.CurrentContext!];
            var credential = Credential.FromPem(context.Certificate!, context.Key!, context.Roots!);
            Assert.Equal("admin", credential.Identity.Name);
        }
    }

    [Theory]
    [MemberData(nameof(Release.Names), MemberType = typeof(Release))]
    public void Every_configuration_key_is_accepted_in_the_file_and_in_the_environment(string name)
    {
        var release = new Release(name);
        using var files = release.Extract();
        var keys = release.Lines("configuration-keys.txt");
        // An empty list is a valid value for every key.
        File.WriteAllLines(files["config.yaml"], keys.Select(key => $"{key}: []"));
        var environment = keys.ToDictionary(key => "ORCHD_" + key.Replace('-', '_').ToUpperInvariant(), _ => "");

        var (_, problems) = Configuration.Check(CommandTree.Create(), files["config.yaml"], environment);

        release.AssertNoProblems("configuration keys are gone.", problems);
    }

    [Theory]
    [InlineData("name:\u00A0s1\n", "1: has a non-breaking space")]
    [InlineData("name: s1\nport:\u00A07000\nagent: true\n", "2: has a non-breaking space")]
    [InlineData("label:\n\u00A0\u00A0zone: a\n", "2: has a non-breaking space")]
    [InlineData("name: s1\ndata-dir: /srv\u00A0\n", "2: data-dir has a non-breaking space")]
    [InlineData("# note:\u00A0harmless\nnmae: s1\n", "2: unknown setting nmae")]
    [InlineData("name: s1\nlabel:\n\tzone: a\n", "3: While scanning a mapping, found invalid tab")]
    public void Invalid_white_space_is_named_with_its_line_if_it_is_the_cause(string text, string problem)
    {
        var file = Path.GetTempFileName();
        File.WriteAllText(file, text);
        var (_, problems) = Configuration.Check(CommandTree.Create(), file, new Dictionary<string, string>());
        File.Delete(file);

        Assert.StartsWith($"{file}:{problem}", Assert.Single(problems), StringComparison.Ordinal);
    }
}
