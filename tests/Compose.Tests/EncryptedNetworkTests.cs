using Orchestrator.Model.Nodes;

namespace Orchestrator.Compose.Tests;

public sealed class EncryptedNetworkTests
{
    const string File = """
        services:
          db: {image: db, networks: [private]}
          web: {image: web}
        networks:
          private: {driver: overlay, driver_opts: {encrypted: ""}}
        """;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Its_services_run_only_on_nodes_that_encrypt(bool mayListNodes)
    {
        using TestProject project = new(File);

        var result = project.Convert(cluster: new(mayListNodes ? [NodeWith(PodEncryption.Label)] : [], [], false));

        Assert.Empty(result.Warnings);
        Assert.Contains(
            """{"key":"node.orchestrator/pod-encryption","operator":"In","values":["wireguard"]}""",
            result.Manifest("Deployment", "db").ToJsonString(),
            StringComparison.Ordinal
        );
        Assert.DoesNotContain(
            "wireguard",
            result.Manifest("Deployment", "web").ToJsonString(),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void It_is_an_error_in_a_cluster_without_encryption()
    {
        using TestProject project = new(File);

        var error = Assert.Single(project.Convert(cluster: new([NodeWith("other")], [], false)).Errors);

        Assert.Matches("compose.yaml:5:.*encrypted: the cluster does not encrypt pod traffic", error);
    }

    static Node NodeWith(string label) =>
        new()
        {
            Metadata = new()
            {
                Name = "n1",
                Labels = new Dictionary<string, string> { [label] = PodEncryption.WireGuard },
            },
        };
}
