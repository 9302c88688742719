using System.Text.Json.Nodes;
using Orchestrator.Contracts;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

[Collection(OnTheSharedCluster.Name)]
public sealed class VersionTests(SharedCluster shared)
{
    [CondaFact("kubectl")]
    public async Task Programs_API_and_nodes_report_one_version_and_commit()
    {
        var cluster = shared.Cluster;
        var api = JsonNode.Parse((await cluster.KubectlAsync("get", "--raw", "/version")).Succeeded().Output);
        var commit = $"{api?["gitCommit"]}";
        var dirty = $"{api?["gitTreeState"]}" == "dirty" ? ".dirty" : "";
        Assert.Equal(["commit"], (await Shell.RunAsync("git", "-C", RepoRoot.Path, "cat-file", "-t", commit)).Lines);
        var version = $"{BuildInfo.Version}+{commit[..8]}{dirty}"; // the tests' own assemblies have no commit

        Assert.EndsWith($"+orch{version.Replace('+', '.')}", $"{api?["gitVersion"]}");
        Assert.Equal([version], (await Shell.RunAsync(Programs.Orch, "--version")).Lines);
        Assert.Equal([version], (await Shell.RunAsync(Programs.Orchd, "--version")).Lines);
        Assert.StartsWith(
            $"orun version {BuildInfo.Version}\ncommit: {commit}{dirty}\n",
            (await Shell.RunAsync(Programs.Orun, "--version")).Output
        );
        Assert.Equal(
            cluster.Hosts.Select(_ => version),
            (await cluster.ListAsync("nodes")).Select(node => $"{node["status"]?["nodeInfo"]?["agentVersion"]}")
        );
    }
}
