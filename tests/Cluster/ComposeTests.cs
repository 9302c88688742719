using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary><c>orch compose</c> from a folder to services that find each other, and back.</summary>
[Collection(OnTheSharedCluster.Name)]
public sealed class ComposeTests(SharedCluster shared) : IDisposable
{
    const string Project = """
        name: composed
        services:
          my_app:
            build:
              dockerfile_inline: |
                FROM hello:1
                RUN echo app:x:1000:1000::/:/bin/sh >>/etc/passwd && echo from-image >/www/seed && busybox chown -R 1000 /www
                HEALTHCHECK CMD wget -qO- 127.0.0.1:7000/seed
            command: httpd -f -p 7000 -h /www
            user: app
            stop_signal: SIGKILL
            volumes: ["pages:/www", "./large:/www/large:ro"]
            healthcheck: {interval: 1s, timeout: 20s, start_period: 5m}
            ports: ["8471:7000"]
          copy:
            image: hello:1
            command: sh -c 'set -e; wget -O /pages/copied my_app:7000/seed; echo "$$(cat /note) $$WORD" >>/pages/notes; echo done'
            restart: on-failure
            env_file: words.env
            volumes: ["pages:/pages", "./note:/note:ro"]
            depends_on:
              my_app: {condition: service_healthy}
        volumes:
          pages:
        """;

    readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("compose-");

    TestCluster Cluster => shared.Cluster;

    [Fact]
    public async Task A_project_is_built_and_run_changes_only_what_changed_and_keeps_its_volume_until_asked()
    {
        var large = Convert.ToHexString(new byte[400_000]);
        Write("compose.yaml", Project);
        Write("large/text", large);
        Write("note", "one");
        Write("words.env", "WORD='$(HOSTNAME)'");
        var file = Path.Combine(_folder.FullName, "compose.yaml");

        Assert.Contains("my_app: healthy", (await ComposeAsync(file, "up", "--wait")).Error);

        await ServedAsync("8471/notes", "one $(HOSTNAME)\n");
        await ServedAsync("8471/copied", "from-image\n");
        await ServedAsync("8471/large/text", large);
        await Cluster.HoldsAsync(
            async () => (await ComposeAsync(file, "logs", "copy")).Output.Contains("| done", StringComparison.Ordinal),
            "the job's log"
        );
        var app = (await ComposeAsync(file, "ps", "-q", "my_app")).Output;

        Write("note", "two");
        Assert.Contains("deployment/my-app unchanged", (await ComposeAsync(file, "up", "-d")).Lines);
        await ServedAsync("8471/notes", "one $(HOSTNAME)\ntwo $(HOSTNAME)\n");
        Assert.Equal(app, (await ComposeAsync(file, "ps", "-q", "my_app")).Output);

        await Cluster.OrchAsync("create", "configmap", "foreign", "-n", "composed", "--from-literal", "a=b");
        await ComposeAsync(file, "down");
        Assert.Empty(await Cluster.ListAsync("pods", "-n", "composed"));
        var volume = (string?)Assert.Single(await Cluster.ListAsync("pvc", "-n", "composed"))["spec"]?["volumeName"];
        await ComposeAsync(file, "down", "-v");
        await Cluster.HoldsAsync(
            async () => (await Cluster.ListAsync("pv")).All(each => (string?)each["metadata"]?["name"] != volume),
            "the volume to be deleted"
        );
        await Cluster.OrchAsync("get", "configmap", "foreign", "-n", "composed");
        await Cluster.OrchAsync("delete", "namespace", "composed", "--wait=false");
    }

    /// <summary>Beyond the test above: PostgreSQL, a job that is waited for, and data that outlives <c>down</c>.</summary>
    [Fact]
    public async Task The_example_counts_its_visits_across_down_and_up()
    {
        var file = RepoRoot.Below("manifests", "compose", "compose.yaml");
        await Cluster.OrchAsync("image", "import", await TestImage.Postgres.ArchiveAsync());

        await ComposeAsync(file, "up", "--wait");
        var first = await VisitAsync();
        await ComposeAsync(file, "down");
        await ComposeAsync(file, "up", "--wait");

        Assert.True(await VisitAsync() > first);
        Assert.Contains("namespace/visits deleted", (await ComposeAsync(file, "down", "-v")).Lines);

        async Task<int> VisitAsync() =>
            int.Parse(
                await Cluster.GetAsync(
                    async () =>
                        (await GetAsync("8000/")).Split("Hello, visitor ") is ["", [>= '0' and <= '9', ..] number]
                            ? number
                            : null,
                    "the page"
                ),
                System.Globalization.CultureInfo.InvariantCulture
            );
    }

    public void Dispose() => _folder.Delete(recursive: true);

    void Write(string path, string text)
    {
        path = Path.Combine(_folder.FullName, path);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
    }

    Task<ShellResult> ComposeAsync(string file, params string[] arguments) =>
        Cluster.OrchAsync(["compose", "-f", file, .. arguments]);

    async Task<string> GetAsync(string portAndPath) =>
        (
            await Cluster.Lan.Outer.TryAsync(
                "curl",
                "-sf",
                "-m",
                "10",
                $"http://{Cluster.Hosts[^1].Address}:{portAndPath}"
            )
        ).Output;

    Task ServedAsync(string portAndPath, string text) =>
        Cluster.HoldsAsync(async () => await GetAsync(portAndPath) == text, $"the right text at {portAndPath}");
}
