using System.Security.Cryptography;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>Real processes under what <c>ReplicationTests</c> checks in one.</summary>
[Collection(nameof(RestartedCluster))]
public sealed class RegistryCrashTests(RestartedCluster reusable)
{
    const int LayerBytes = 24 << 20;

    [CondaFact("crane")]
    public async Task After_a_kill_during_a_push_or_a_collection_each_image_is_whole_or_absent()
    {
        var cluster = await reusable.ResetAsync();
        var (clients, random) = (new RegistryClients(cluster), new Random(Cases.Seed));
        foreach (var host in cluster.Hosts)
            await clients.LogInAsync(host, "crane", "auth", "login");
        HashSet<string> acknowledged = [];
        for (var round = 0; round < Cases.Or(2, 6); round++)
        {
            var victim = cluster.Hosts[round % 3];
            await File.WriteAllBytesAsync($"{clients.Home}/data", RandomNumberGenerator.GetBytes(LayerBytes));
            await clients.RunAsync("tar", "cf", "layer.tar", "data");
            var push = clients.Command(
                "crane",
                "append",
                "-f",
                "layer.tar",
                "-t",
                $"{RegistryClients.AddressOf(victim)}/crash:{round}"
            );
            var pushing = Shell.TryAsync(push);
            if (round % 2 == 0)
            {
                // While a file arrives, or just after it got its name.
                var watched = $"{victim.DataDirectory}/registry/{(random.Next(2) == 0 ? "incoming" : "blobs/sha256")}";
                var before = Files(watched).ToHashSet();
                await Eventually.HoldsAsync(
                    () => pushing.IsCompleted || !before.IsSupersetOf(Files(watched)),
                    "the push to get under way"
                );
                await victim.KillAsync();
            }
            else
            {
                (await pushing).Succeeded();
                await clients.RunAsync("crane", "delete", $"{RegistryClients.AddressOf(victim)}/crash:{round}");
                var pruning = cluster.TryOrchAtAsync(victim, "image", "prune", "--unfinished");
                await Task.WhenAny(pruning, Task.Delay(random.Next(100))); // any moment will do
                await victim.KillAsync();
                await pruning;
            }

            if ((await pushing).ExitCode == 0 && round % 2 == 0)
                acknowledged.Add($"{round}");
            cluster.Start(victim);
            await cluster.HoldsAsync(
                async () => (await cluster.TryOrchAtAsync(victim, "image", "ls")).ExitCode == 0,
                "the server to be back"
            );
            var repository = $"{RegistryClients.AddressOf(victim)}/crash";
            var tags = (await Shell.TryAsync(clients.Command("crane", "ls", repository))).Lines;
            Assert.Subset(tags.ToHashSet(), acknowledged);
            foreach (var listed in (await cluster.OrchAsync("image", "ls", "--all", "crash")).Lines.Skip(1))
                await clients.RunAsync(
                    "crane",
                    "validate",
                    "--remote",
                    repository + listed.Split(' ')[0]["crash".Length..]
                );
        }

        // A server that has lost all its blobs gets exactly those that the others keep.
        await cluster.OrchAsync("image", "prune", "--unfinished");
        await cluster.Hosts[2].KillAsync();
        Directory.Delete($"{cluster.Hosts[2].DataDirectory}/registry", recursive: true);
        cluster.Start(cluster.Hosts[2]);
        await Eventually.HoldsAsync(
            () =>
                cluster
                    .Hosts.Select(host => string.Join(' ', Files($"{host.DataDirectory}/registry")))
                    .Distinct()
                    .Count() == 1,
            "the same files on all servers"
        );
    }

    static IEnumerable<string> Files(string directory) =>
        Directory.Exists(directory)
            ? Directory
                .GetFiles(directory, "*", SearchOption.AllDirectories)
                .Select(file => Path.GetFileName(file))
                .Order()
            : [];
}
