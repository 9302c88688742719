using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster.Builds;

[Collection(OnTheSharedCluster.Name)]
public sealed class BuildTests(SharedCluster shared)
{
    readonly TestCluster _cluster = shared.Cluster;

    [Fact]
    public async Task The_example_is_built_and_run_and_a_rebuild_sends_only_the_changed_file()
    {
        var context = await ExampleAsync(_cluster, "rebuilt");
        var first = await _cluster.OrchAsync("image", "build", "-t", "rebuilt:1", "-t", "also/rebuilt", context);
        var again = await _cluster.OrchAsync("image", "build", "-t", "rebuilt:1", context);
        Assert.Equal(first.Lines[0], Assert.Single(again.Lines));
        Assert.DoesNotMatch("sending|Pushing", again.Error);

        await File.WriteAllTextAsync($"{context}/start", "#!/bin/sh\necho second version\n");
        var changed = await _cluster.OrchAsync("image", "build", "-t", "rebuilt:1", context);
        Assert.Contains("sending 1 changed file (30 bytes)", changed.Error, StringComparison.Ordinal);
        Assert.Contains("Pushing 2 of 5 blobs", changed.Error, StringComparison.Ordinal);

        var elsewhere = _cluster.Hosts.First(host =>
            !changed.Error.Contains($"node {host.Name}", StringComparison.Ordinal)
        );
        await _cluster.ApplyAsync(
            $$"""
            apiVersion: v1
            kind: Pod
            metadata: {name: rebuilt}
            spec:
              nodeName: {{elsewhere.Name}}
              restartPolicy: Never
              containers: [{name: main, image: "rebuilt:1"}]
            """
        );
        await _cluster.HoldsAsync(
            async () => (await _cluster.TryOrchAsync("logs", "rebuilt")).Output == "second version\n",
            "the new version's output"
        );
        await _cluster.OrchAsync("delete", "pod", "rebuilt");
    }

    /// <summary>AccessMatrixTests covers users without any right to images.</summary>
    [Fact]
    public async Task A_user_builds_only_names_that_they_may_push_from_images_that_they_may_pull()
    {
        var context = await ExampleAsync(_cluster, "rights");
        await _cluster.OrchAsync("image", "build", "-t", "rights/private", context);
        await File.WriteAllTextAsync(
            $"{context}/kubeconfig",
            (await _cluster.OrchAsync("user", "add", "builder", "--role=view", "-n", "default")).Output
        );
        await _cluster.ApplyAsync(
            """
            apiVersion: rbac.authorization.k8s.io/v1
            kind: ClusterRole
            metadata: {name: builder}
            rules: [{apiGroups: [orchestrator], resources: [images], resourceNames: [rights/own], verbs: [create]}]
            ---
            apiVersion: rbac.authorization.k8s.io/v1
            kind: ClusterRoleBinding
            metadata: {name: builder}
            roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: builder}
            subjects: [{apiGroup: rbac.authorization.k8s.io, kind: User, name: builder}]
            """
        );

        await _cluster.HoldsAsync(
            async () => (await BuildAsync("FROM scratch\nCOPY start /", "rights/own")).ExitCode == 0,
            "a permitted build"
        );
        Assert.Contains(
            "forbidden",
            (await BuildAsync("FROM scratch", "rights/own", "rights/private")).Error,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "Dockerfile:1: user builder may not pull rights/private",
            (await BuildAsync("FROM rights/private", "rights/own")).Error,
            StringComparison.Ordinal
        );

        Assert.Contains(
            "user builder may not pull",
            (
                await BuildAsync(
                    $"FROM scratch\nCOPY --from={_cluster.Hosts[0].Address}:6440/rights/private / /",
                    "rights/own"
                )
            ).Error,
            StringComparison.Ordinal
        );

        Task<ShellResult> BuildAsync(string dockerfile, params string[] tags) =>
            Shell.TryAsync(
                dockerfile,
                _cluster.OrchCommand([
                    "image",
                    "build",
                    $"--kubeconfig={context}/kubeconfig",
                    "-f",
                    "-",
                    .. tags.Select(tag => $"--tag={tag}"),
                    context,
                ])
            );
    }

    internal static async Task<string> ExampleAsync(TestCluster cluster, string name)
    {
        var context = $"{cluster.Lan.Directory}/{name}";
        await Shell.RunAsync("cp", "-r", RepoRoot.Below("manifests", "hello"), context);
        File.Copy("/bin/busybox", $"{context}/busybox", overwrite: true);
        return context;
    }
}
