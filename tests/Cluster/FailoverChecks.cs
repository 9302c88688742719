using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>Assertions that the failover tests share.</summary>
static class FailoverChecks
{
    /// <summary>When the only deployment last changed.</summary>
    public static async Task<long> RevisionAsync(TestCluster cluster) =>
        long.Parse(
            (string)(await cluster.ListAsync("deployments")).Single()["metadata"]!["resourceVersion"]!,
            System.Globalization.CultureInfo.InvariantCulture
        ); // every object has one

    /// <summary>At every revision from the first on, at least so many pods of an app were ready, and at most so many were meant to stay.</summary>
    /// <param name="silent">A pod on this host and its substitute count as one replica.</param>
    public static async Task AssertAlwaysAsync(
        TestCluster cluster,
        string app,
        long first,
        int least,
        int most,
        string? silent = null
    )
    {
        var last = await RevisionAsync(cluster);
        Assert.True(last > first);
        for (var revision = first; revision <= last; revision++)
        {
            var there = (await PodView.OfAppAsync(cluster, app, revision)).Where(pod => !pod.GoesAway).ToList();
            var replicas = there
                .GroupBy(pod =>
                    silent is not null
                    && there.Exists(original => original.Name == pod.SubstituteFor && original.Node == silent)
                        ? pod.SubstituteFor
                        : pod.Name
                )
                .ToList();
            Assert.True(
                replicas.Count <= most && replicas.Count(pods => pods.Any(pod => pod.Ready)) >= least,
                $"at {revision}: {string.Join(", ", there)}"
            );
        }
    }

    public static IEnumerable<(string, int)> Lives(IEnumerable<PodView> pods) =>
        pods.Select(pod => (pod.Uid, pod.Restarts)).Order();

    /// <summary>Waits until the pods that ran meanwhile, and not before, have no process left.</summary>
    public static Task SubstitutesEndAsync(
        TestCluster cluster,
        IEnumerable<PodView> before,
        IEnumerable<PodView> meanwhile
    )
    {
        var substitutes = meanwhile.Select(pod => pod.Uid).Except(before.Select(pod => pod.Uid)).ToList();
        Assert.NotEmpty(substitutes);
        return cluster.HoldsAsync(
            () =>
                Task.FromResult(
                    substitutes.TrueForAll(uid => cluster.Hosts.All(host => host.Containers(uid).Count == 0))
                ),
            "the end of the substitutes"
        );
    }

    /// <summary>Waits until three pods are ready on other hosts than this one.</summary>
    public static Task<List<PodView>> ElsewhereAsync(TestCluster cluster, string app, LanHost lost) =>
        cluster.GetAsync(
            async () =>
            {
                var pods = (await PodView.OfAppAsync(cluster, app))
                    .Where(pod => pod is { Ready: true, GoesAway: false } && pod.Node != lost.Name)
                    .ToList();
                return pods.Count == 3 ? pods : null;
            },
            $"three pods of {app} on other hosts than {lost.Name}"
        );
}
