using Orchestrator.Cluster.Clients;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>A namespace comes back from SeaweedFS into the running cluster.</summary>
public sealed class NamespaceRestoreTests
{
    const string Blog = """
        apiVersion: storage.k8s.io/v1
        kind: StorageClass
        metadata: {name: deleting, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
        provisioner: orchestrator/local
        reclaimPolicy: Delete
        ---
        apiVersion: v1
        kind: Pod
        metadata: {name: blog, labels: {app: blog}}
        spec: {terminationGracePeriodSeconds: 1, containers: [{name: main, image: "hello:1"}]}
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: blog}
        spec: {selector: {app: blog}, ports: [{port: 8080}]}
        ---
        apiVersion: networking.k8s.io/v1
        kind: Ingress
        metadata: {name: blog}
        spec: {defaultBackend: {service: {name: blog, port: {number: 8080}}}}
        """;

    TestCluster _cluster = null!; // until the test has started it

    [CondaFact("helm")]
    public async Task A_deleted_Helm_release_with_PostgreSQL_comes_back_after_history_and_trash_are_gone()
    {
        await using var cluster = _cluster = await TestCluster.StartAsync(
            1,
            ["--history-hours", "0.001", "--volume-trash-hours", "0"]
        );
        await using var s3 = await S3Server.StartAsync(cluster);
        await cluster.ApplyAsync(Blog);
        await RunAsync($"image import {await TestImage.Postgres.ArchiveAsync()}");
        var shop = await TestNamespace.CreateAsync(cluster, "shop");
        await WriteChartAsync(shop);
        await Shell.RunAsync(shop.Command("helm", $"install db {shop.PathOf("chart")}"));
        await SqlAsync("shop", "create table orders as select generate_series(1, 1000) id", "SELECT 1000");
        await shop.KubectlAsync("exec postgres-0 -- sh -c", "printf invoice >/data/note");
        var then = (await cluster.ListAsync("pods", "-n", "shop"))[0]["metadata"]!["resourceVersion"];
        await RunAsync($"cluster backups schedule {S3Server.Target} --key-file {shop.PathOf("key")} --max-pause 120");

        await RunAsync("delete namespace/shop");
        await cluster.HoldsAsync(
            async () =>
                Directory.GetDirectories($"{cluster.Hosts[0].DataDirectory}/agent/claims", "*pvc-*") is []
                && (await cluster.TryOrchAsync("get", "namespace/shop")).Error.Contains("not found"),
            "the namespace and its volume to be gone"
        );
        await RunAsync("image rm postgres:15 --force");
        Assert.Matches("missing +statefulset.*/postgres", await RunAsync("cluster backups diff -n shop", exitCode: 1));

        await RunAsync($"cluster backups extract data-postgres-0 note -n shop --to {shop.PathOf("note")}");
        Assert.Equal("invoice", await File.ReadAllTextAsync(shop.PathOf("note")));

        Assert.Matches(
            "create +image postgres:15",
            await RunAsync("cluster backups restore -n shop --to-namespace copy")
        );
        await SqlAsync("copy", "delete from orders", "DELETE 1000");

        await HistoryExpiresAsync($"{then}");
        await cluster.HoldsAsync(async () => await BlogStatusAsync() == "200", "the blog");
        var restoring = RunAsync("cluster backups restore -n shop");
        List<string> statuses = [];
        do statuses.Add(await BlogStatusAsync());
        while (await Task.WhenAny(restoring, Task.Delay(500)) != restoring);
        Assert.Contains("data-postgres-0 restored", await restoring);
        Assert.Equal(["200"], statuses.Distinct());
        Assert.Equal(
            "0",
            (
                await cluster.KubectlAsync("get", "pod/blog", "-o=jsonpath={.status.containerStatuses[0].restartCount}")
            ).Output
        );

        await SqlAsync("shop", "select count(*) from orders", "1000");
        Assert.Contains("nothing to restore", await RunAsync("cluster backups restore -n shop"));
        await Shell.RunAsync(shop.Command("helm", $"upgrade db {shop.PathOf("chart")}"));
        Assert.Equal("2", await shop.GetAsync("statefulset/postgres", "{.metadata.labels.revision}"));
    }

    static async Task WriteChartAsync(TestNamespace shop)
    {
        var manifest = await File.ReadAllTextAsync(RepoRoot.Below("manifests", "postgres.yaml"));
        Directory.CreateDirectory(shop.PathOf("chart/templates"));
        await shop.WriteAsync("chart/Chart.yaml", "apiVersion: v2\nname: db\nversion: 1.0.0");
        await shop.WriteAsync(
            "chart/templates/all.yaml",
            manifest
                .Replace("\nmetadata:", "\nmetadata:\n  labels: {revision: '{{ .Release.Revision }}'}")
                .Replace("      containers:", "      terminationGracePeriodSeconds: 2\n      containers:")
        );
    }

    // The archive marks revisions once a minute, and expires them a minute later.
    async Task HistoryExpiresAsync(string revision)
    {
        using CancellationTokenSource limit = new(TimeSpan.FromMinutes(10));
        while (
            !(await _cluster.TryOrchAsync("rollback", "-n", "shop", "--to", revision, "--dry-run")).Error.Contains(
                "compacted"
            )
        )
        {
            await Task.Delay(TimeSpan.FromSeconds(5), limit.Token);
            await RunAsync($"create configmap c{Guid.NewGuid():N}"); // the history in memory expires as it is written
        }
    }

    Task<string> BlogStatusAsync() => _cluster.StatusOfPageAsync(_cluster.Hosts[0], "blog.example");

    // Over TCP, so that the restored Secret must match the restored data.
    async Task SqlAsync(string @namespace, string sql, string expected)
    {
        string[] psql =
        [
            "exec",
            "-n",
            @namespace,
            "postgres-0",
            "--",
            "sh",
            "-c",
            "PGPASSWORD=$POSTGRES_PASSWORD psql -h 127.0.0.1 -Atc \"$0\"",
        ];
        await PodView.ReadyAsync(_cluster, "postgres", 1, @namespace);
        await _cluster.HoldsAsync(
            async () => (await _cluster.TryOrchAsync([.. psql, "select 1"])).ExitCode == 0,
            "the database"
        );
        Assert.Equal(expected, (await _cluster.OrchAsync([.. psql, sql])).Output.Trim());
    }

    async Task<string> RunAsync(string line, int exitCode = 0)
    {
        await using var program = RunningProgram.Start([
            .. S3Server.WithCredentials,
            .. _cluster.OrchCommand(line.Split(' ')),
        ]);
        Assert.True(
            await program.EndedAsync(TimeSpan.FromMinutes(10)) == exitCode,
            $"{program.Output}\n{_cluster.Lan.LogTails()}"
        );
        return program.Output;
    }
}
