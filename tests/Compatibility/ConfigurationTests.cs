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
}
