using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;
using Xunit.Abstractions;

namespace Orchestrator.Cluster.Deploy;

/// <summary>The example in manifests/shop, as its user runs it.</summary>
public sealed class ShopExampleTests(ITestOutputHelper log) : IAsyncLifetime, IAsyncDisposable
{
    readonly DjangoShop _shop = new() { IsComplete = true };
    int _nights;

    TestCluster Cluster => _shop.Cluster;

    [CondaFact(CondaPrograms.Django)]
    public async Task One_release_runs_the_site_the_worker_and_the_nightly_job()
    {
        var (first, second) = (DjangoShop.Fingerprint("first-key"), DjangoShop.Fingerprint("second-key"));
        await _shop.WriteDotEnvAsync("first-key");
        Assert.DoesNotContain(
            "warning",
            (await OrchAsync("deploy", "--host", DjangoShop.Host, "--monitor", "3s")).Error
        );
        using var client = _shop.Client();
        using StringContent photo = new("a photo");
        (await client.PutAsync("/uploads/photo", photo)).EnsureSuccessStatusCode();
        Assert.Equal((first, $"nightly 0 {first}"), (await client.GetStringAsync("/key"), await NightlyAsync(client)));
        Assert.Contains("0 orders", (await OrchAsync("compose", "logs", "nightly")).Output);
        await OrchAsync("status", "-n", "shop");

        // The old worker is busy throughout the deploy, which does not wait for it.
        await EnqueueAsync(client, "slow/100");
        await Cluster.HoldsAsync(
            async () =>
                (await OrchAsync("compose", "logs", "worker")).Output.Contains("'slow'", StringComparison.Ordinal),
            "the worker to take the job"
        );
        await using Visitors visitors = new(client, () => new(HttpMethod.Get, "/uploads/photo"));
        await _shop.SetVersionAsync("1");
        await _shop.WriteDotEnvAsync("second-key");
        await OrchAsync("deploy");
        await EnqueueAsync(client, "quick");
        await HasRunAsync(client, $"quick 1 {second}");
        Assert.DoesNotContain("slow", await client.GetStringAsync("/runs"));
        Assert.Equal($"nightly 1 {second}", await NightlyAsync(client));

        await Cluster.OrchAsync("scale", "deploy/worker", "--replicas", "2", "-n", "shop");
        await OrchAsync("deploy", "--rollback");
        Assert.Equal($"nightly 0 {first}", await NightlyAsync(client));
        var worker = await Cluster.ListAsync("deployments", "-n", "shop", "-l", "compose.orchestrator/service=worker");
        Assert.Equal(2, (int?)worker[0]["spec"]?["replicas"]);
        await HasRunAsync(client, $"slow 0 {first}");
        await visitors.DisposeAsync();
        Assert.Empty(visitors.Failures);
        Assert.Equal("a photo", await client.GetStringAsync("/uploads/photo"));
    }

    public Task InitializeAsync() => _shop.StartAsync();

    public ValueTask DisposeAsync() => _shop.DisposeAsync();

    Task IAsyncLifetime.DisposeAsync() => DisposeAsync().AsTask();

    /// <param name="job">Its name, and after a slash the seconds that it takes.</param>
    static async Task EnqueueAsync(HttpClient client, string job) =>
        (await client.PostAsync($"/jobs/{job}", null)).EnsureSuccessStatusCode().Dispose();

    /// <summary>Runs the nightly job now.</summary>
    /// <returns>Its line in /runs, with its version and its key.</returns>
    async Task<string> NightlyAsync(HttpClient client)
    {
        var before = (await RunsAsync()).Count;
        await Cluster.OrchAsync("create", "job", $"night-{++_nights}", "--from", "cronjob/nightly", "-n", "shop");
        await Cluster.HoldsAsync(async () => (await RunsAsync()).Count > before, "the nightly job");
        return (await RunsAsync())[0];

        async Task<List<string>> RunsAsync() =>
            [
                .. (await client.GetStringAsync("/runs"))
                    .Split('\n')
                    .Where(line => line.StartsWith("nightly ", StringComparison.Ordinal)),
            ];
    }

    Task HasRunAsync(HttpClient client, string run) =>
        Cluster.HoldsAsync(async () => (await client.GetStringAsync("/runs")).Split('\n').Contains(run), run);

    async Task<ShellResult> OrchAsync(params string[] arguments)
    {
        var result = await _shop.OrchAsync(arguments);
        log.WriteLine($"{DateTime.UtcNow:HH:mm:ss} orch {string.Join(' ', arguments)}\n{result.Error}");
        return result.Succeeded();
    }
}
