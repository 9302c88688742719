using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>
/// Hosts for tests that break them, one test after the other. Repairing a cluster restarts one daemon; a new cluster
/// starts all.
/// </summary>
public abstract class ReusableCluster(params IReadOnlyList<string> options) : IAsyncLifetime
{
    /// <summary>What these tests create, owners first.</summary>
    static readonly string[] Kinds =
    [
        "deployments",
        "statefulsets",
        "daemonsets",
        "pods",
        "ingresses",
        "services",
        "networkpolicies",
        "ipaddresspools",
    ];

    TestCluster? _cluster;

    protected virtual int HostCount => 3;

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _cluster?.DisposeAsync().AsTask() ?? Task.CompletedTask;

    /// <summary>The cluster with every host up and no workload, whatever the previous test left.</summary>
    public async Task<TestCluster> ResetAsync()
    {
        if (_cluster is not { } cluster)
            return _cluster = await TestCluster.StartAsync(HostCount, options);

        foreach (var host in cluster.Hosts)
        {
            await cluster.Lan.ConnectAsync(host, connected: true);
            if (!host.Runs)
                cluster.Start(host);
        }

        foreach (var kind in Kinds)
            await cluster.HoldsAsync(() => DeleteAllAsync(cluster, kind), $"the deletion of all {kind}");
        await cluster.HoldsAsync(
            () => Task.FromResult(cluster.Hosts.All(host => host.Containers().Count == 0)),
            "all containers to stop"
        );
        foreach (var host in cluster.Hosts)
        {
            await cluster.HoldsAsync(
                async () => (await cluster.TryOrchAsync("uncordon", host.Name)).ExitCode == 0,
                $"{host.Name} to be uncordoned"
            );
        }

        // A restarted node is ready by its old lease. An import succeeds only when every agent has a session.
        var image = await TestImage.Hello.ArchiveAsync();
        foreach (var host in cluster.Hosts)
        {
            await cluster.HoldsAsync(
                async () =>
                    await cluster.ReadyNodesAsync(host) == cluster.Hosts.Count
                    && (await cluster.TryOrchAtAsync(host, "image", "import", image)).ExitCode == 0,
                $"{host.Name} to reach every node"
            );
        }

        return cluster;
    }

    /// <summary>True once none is left.</summary>
    static async Task<bool> DeleteAllAsync(TestCluster cluster, string kind)
    {
        var names = await cluster.TryOrchAsync("get", kind, "-l", "component!=apiserver", "-o", "name");
        if (names is { ExitCode: 0, Lines.Count: > 0 })
            await cluster.TryOrchAsync(["delete", .. names.Lines]); // the next poll shows whether it worked
        return names is { ExitCode: 0, Lines.Count: 0 };
    }
}

public sealed class DefaultCluster : ReusableCluster;

[CollectionDefinition(Name)]
public sealed class OnTheReusableCluster : ICollectionFixture<DefaultCluster>
{
    public const string Name = "reusable cluster";
}

public sealed class RestartedCluster : ReusableCluster;

[CollectionDefinition(nameof(RestartedCluster))]
public sealed class OnTheRestartedCluster : ICollectionFixture<RestartedCluster>;

public sealed class SingleHostCluster : ReusableCluster
{
    protected override int HostCount => 1;
}

[CollectionDefinition(nameof(SingleHostCluster))]
public sealed class OnTheSingleHostCluster : ICollectionFixture<SingleHostCluster>;
