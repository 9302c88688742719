using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>What <c>orchd reset</c> leaves of a machine's data, and what it says before.</summary>
public sealed class ResetTests
{
    [Fact]
    public async Task Volumes_of_claims_stay_when_that_is_asked_for_and_are_counted_before_they_go()
    {
        await using var lan = await Lan.MakeAsync(hosts: 1);
        var host = lan.Hosts[0];
        var written = await WriteAsync(host.DataDirectory, "agent", "claims", "pvc-1", "file");
        await WriteAsync(host.DataDirectory, "agent", "images", "blob");
        await WriteAsync(host.DataDirectory, "pki", "node.pem");
        var elsewhere = await WriteAsync(lan.Directory, "elsewhere", "file");
        Directory.CreateSymbolicLink(Path.Combine(host.DataDirectory, "moved"), Path.Combine(lan.Directory, "elsewhere"));

        Assert.Equal("", (await host.OrchdAsync("reset", "--keep-volumes")).Succeeded().Output);
        Assert.Equal(written, Assert.Single(Directory.EnumerateFiles(host.DataDirectory, "*", SearchOption.AllDirectories)));
        Assert.True(File.Exists(elsewhere), "what a link leads to is not orchd's");

        Assert.Contains("add --yes", (await host.OrchdAsync("reset")).Error, StringComparison.Ordinal);
        Assert.True(File.Exists(written));

        Assert.StartsWith("persistent volumes that are deleted too: 1;", (await host.ResetAsync()).Succeeded().Output);
        Assert.False(Directory.Exists(host.DataDirectory));
    }

    static async Task<string> WriteAsync(params string[] parts)
    {
        var path = Path.Combine(parts);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!); // it has one
        await File.WriteAllTextAsync(path, "");
        return path;
    }
}
