using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

[Collection(OnTheSharedCluster.Name)]
public sealed class SecretTests(SharedCluster shared)
{
    TestCluster Cluster => shared.Cluster;

    [Fact]
    public async Task A_Secret_in_use_is_in_no_file_and_once_purged_no_server_shows_it()
    {
        var secret = new MarkedSecret(Cluster);
        (await Shell.TryAsync(secret.Manifest, Cluster.OrchCommand(["plan", "-f", "-"]))).Succeeded();
        await Cluster.ApplyAsync(secret.Manifest);
        await secret.IsServedAsync();
        var backup = $"{Cluster.Lan.Directory}/marked-backup";
        Assert.Contains(
            $"--key-file {backup}.key",
            (await Cluster.OrchAsync("cluster", "backup", backup)).Error,
            StringComparison.Ordinal
        );
        Assert.Empty(await secret.FilesWithItAsync());
        Assert.DoesNotContain("is not on a tmpfs", secret.Host.LogText(), StringComparison.Ordinal);

        var key = (await Cluster.OrchAsync("cluster", "rotate-key")).Lines[0].Split(' ')[^1];
        Assert.Equal(
            3,
            (await Cluster.OrchAsync("cluster", "encryption")).Lines.Count(line =>
                line.Contains(key, StringComparison.Ordinal)
            )
        );
        Assert.Empty(await secret.FilesWithItAsync()); // now there are snapshots

        var revision = (await Cluster.OrchAsync("history", "secret/marked")).Lines[1].Split(' ')[0];
        string[] readPast = ["get", "secret", "marked", "--at", revision, "-o", "yaml"];
        (await Shell.TryAsync(secret.Manifest, Cluster.OrchCommand(["delete", "-f", "-"]))).Succeeded();
        Assert.Contains("password: ", (await Cluster.OrchAsync(readPast)).Output, StringComparison.Ordinal);
        Assert.Equal(
            "secret/marked: 1 past version purged",
            (await Cluster.OrchAsync("cluster", "purge-secret", "secret/marked")).Lines[0]
        );
        foreach (var server in Cluster.Hosts)
            Assert.DoesNotMatch(
                $"password: |{secret.Password}",
                (await Cluster.TryOrchAtAsync(server, readPast)).Succeeded().Output
            );
    }
}

/// <summary>Varies the outages of <see cref="DaemonOutageTests"/> with encrypted caches and a lost key file.</summary>
public sealed class SecretOutageTests
{
    [Fact]
    public async Task A_node_serves_its_Secrets_without_a_quorum_and_a_server_fetches_its_lost_keys()
    {
        await using var cluster = await TestCluster.StartAsync(3);
        var secret = new MarkedSecret(cluster);
        var (node, second, keyless) = (secret.Host, cluster.Hosts[1], cluster.Hosts[2]);
        await cluster.ApplyAsync(secret.Manifest);
        await secret.IsServedAsync();
        await keyless.KillAsync();
        Assert.Contains(
            "server s3 did not receive the new key",
            (await cluster.TryOrchAsync("cluster", "rotate-key")).Error,
            StringComparison.Ordinal
        );
        await second.KillAsync();
        await node.KillAsync();

        File.Delete($"{keyless.DataDirectory}/pki/secrets.keys");
        cluster.Start(keyless);
        await cluster.HoldsAsync(() => Task.FromResult(!keyless.Runs), "the server without keys to stop");
        Assert.Contains("the store can't be decrypted", keyless.LogTail(), StringComparison.Ordinal);

        (await node.OrchdAsync("stop-edge")).Succeeded();
        foreach (var process in node.Containers())
            Signals.Send(process, RunningProgram.Kill);
        cluster.Start(node);
        await secret.IsServedAsync();

        await cluster.HoldsAsync(
            async () => (await cluster.TryOrchAtAsync(node, "cluster", "members")).ExitCode == 0,
            "a server with the keys"
        );
        cluster.Start(keyless);
        await cluster.HoldsAsync(
            async () => (await cluster.TryOrchAtAsync(keyless, "get", "secret", "marked")).ExitCode == 0,
            "the Secret from the server that lost its keys"
        );
    }
}
