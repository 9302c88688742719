namespace Orchestrator.Cli.Tests;

[Collection(ApiCluster.Collection)]
public sealed class BulkDeletionTests
{
    static string ConfigMap(int number, string metadata = "") =>
        $"{{apiVersion: v1, kind: ConfigMap, metadata: {{name: map-{number:000}, {metadata}}}}}";

    static string Maps(int count) =>
        string.Join("\n---\n", Enumerable.Range(0, count).Select(number => ConfigMap(number)));

    static IEnumerable<string> Deleted(int count) =>
        Enumerable.Range(0, count).Select(number => $"configmap/map-{number:000} deleted");

    static string[] Lines(string text) => text.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    [Fact]
    public async Task Many_objects_go_in_few_revisions_and_finalizers_hold()
    {
        await using var cluster = await ApiCluster.StartAsync();
        await cluster.ApplyAsync(Maps(310));
        await cluster.ApplyAsync(ConfigMap(7, "finalizers: [example.com/hold]"));
        var before = cluster.Revision;

        Assert.Equal(Deleted(310), Lines(await cluster.OrchAsync("delete configmaps --all --wait=false")));

        Assert.Equal(before + 2, cluster.Revision);
        Assert.Equal("configmap/map-007\n", await cluster.OrchAsync("get configmaps -o name"));
    }

    [Fact]
    public async Task A_missing_object_does_not_keep_the_others()
    {
        await using var cluster = await ApiCluster.StartAsync();
        await cluster.ApplyAsync(Maps(60));
        var names = string.Join(' ', Enumerable.Range(0, 61).Select(number => $"map-{number:000}"));

        Assert.Equal(Deleted(60), Lines(await cluster.OrchAsync($"delete configmaps {names} --ignore-not-found")));

        Assert.Empty(await cluster.OrchAsync("get configmaps -o name"));
    }
}
