using System.Net;
using Orchestrator.Testing.Clusters;
using Xunit.Abstractions;

namespace Orchestrator.Cluster.Deploy;

/// <summary><c>orch deploy</c> of applications that are not one stateless server, on three nodes.</summary>
[Collection(OnTheSharedCluster.Name)]
public sealed class DeployLayoutTests(SharedCluster shared, ITestOutputHelper log) : IDisposable
{
    /// <summary>It takes a second to start, and ends when it is asked to.</summary>
    const string Serve = "sleep 1; trap 'sleep 0.3; kill $!; exit' TERM; httpd -f -p $PORT -h /site & wait";

    readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("deploy-");

    TestCluster Cluster => shared.Cluster;

    [Fact]
    public async Task A_Dockerfile_alone_keeps_its_volume_and_never_runs_twice()
    {
        // Each container notes its start and its end, so an overlap would show.
        await WriteDockerfileAsync(
            "1",
            8080,
            "VOLUME /data",
            "echo -n \"($(cat /site/index.html)\" >>/data/starts; trap 'echo -n \")\" >>/data/starts' EXIT; ln -s /data/starts /site; "
        );
        (await DeployAsync("single", "--host", "single.example", "--issuer", "none", "--monitor", "2s")).Succeeded();
        Assert.DoesNotContain("->0/", (await Cluster.OrchAsync("compose", "-p", "single", "ps")).Output);
        using var client = Client("single.example");
        await using Visitors visitors = new(client, () => new(HttpMethod.Get, "/"));

        await File.WriteAllTextAsync($"{_folder}/page", "2");
        Assert.Equal("http://single.example/\n", (await DeployAsync("single")).Succeeded().Output);
        await WriteDockerfileAsync("3", 8080, "VOLUME /data", "echo the disk format is unknown; exit 3; ");
        var failed = await DeployAsync("single");

        await visitors.DisposeAsync();
        Assert.Equal(1, failed.ExitCode);
        Assert.Contains("the disk format is unknown", failed.Error);
        Assert.Equal("(1)(2)(2", await client.GetStringAsync("/starts"));
        Assert.Empty(visitors.Failures);
        await RemoveAsync("single");
    }

    [Fact]
    public async Task A_proxy_that_resolves_once_keeps_its_backend_and_a_new_port_loses_no_request()
    {
        await WriteDockerfileAsync("1", 8000);
        await File.WriteAllTextAsync($"{_folder}/compose.yaml", Proxied(80));
        (await DeployAsync("proxied", "--host", "proxied.example", "--issuer", "none", "--monitor", "0")).Succeeded();
        using var client = Client("proxied.example");
        await using Visitors visitors = new(client, () => new(HttpMethod.Get, "/"));

        await File.WriteAllTextAsync($"{_folder}/page", "2");
        (await DeployAsync("proxied")).Succeeded();
        Assert.Equal("2", await client.GetStringAsync("/"));
        await File.WriteAllTextAsync($"{_folder}/compose.yaml", Proxied(81));
        (await DeployAsync("proxied")).Succeeded();
        (await DeployAsync("proxied", "--rollback")).Succeeded();

        await visitors.DisposeAsync();
        Assert.Empty(visitors.Failures);
        await RemoveAsync("proxied");

        static string Proxied(int port) =>
            $$"""
                services:
                  front:
                    image: hello:1
                    command: [sh, -c, "trap 'sleep 1; exit' TERM; nc -ll -p {{port}} -e nc $$(nslookup -type=a app.proxied.svc.cluster.local | awk '/^Address: /{print $$2}') 8000 & wait"]
                    ports: ["80:{{port}}"]
                    depends_on: [app]
                  app:
                    build: .
                """;
    }

    [Fact]
    public async Task A_Procfile_in_a_monorepo_runs_as_a_worker_and_then_as_a_site()
    {
        var app = _folder.CreateSubdirectory("apps/mailer");
        await File.WriteAllTextAsync($"{app}/Dockerfile", "FROM hello:1\nCOPY apps/mailer/Procfile /site/index.html\n");
        const string Processes =
            "release: echo migrated with $KEY\nworker: trap exit TERM; echo works with $KEY; sleep 999 & wait\n";
        await File.WriteAllTextAsync($"{app}/Procfile", Processes);
        await File.WriteAllTextAsync($"{_folder}/.env", "KEY=one\n");
        (await DeployAsync("mailer", "-f", "apps/mailer/Dockerfile", "--host", "none", "--monitor", "0")).Succeeded();
        await LogsAsync("release", "migrated with one");

        await File.WriteAllTextAsync($"{_folder}/new.env", "KEY=two\nMORE=x\n");
        await Cluster.OrchAsync("env", "-p", "mailer", "import", $"{_folder}/new.env");
        await LogsAsync("worker", "works with two");
        await Cluster.OrchAsync("env", "-p", "mailer", "unset", "MORE");
        Assert.Equal(["NAME   IN", "KEY    .env"], (await Cluster.OrchAsync("env", "-p", "mailer", "list")).Lines);
        Assert.Equal("two\n", (await Cluster.OrchAsync("env", "-p", "mailer", "get", "KEY")).Output);

        await File.WriteAllTextAsync($"{app}/Procfile", $"{Processes}web: {Serve}\n");
        (await DeployAsync("mailer", "--host", "mailer.example", "--issuer", "none")).Succeeded();
        await Cluster.OrchAsync("app", "redirect", "-p", "mailer", "www.mailer.example");
        using var client = Client("mailer.example");
        Assert.StartsWith(Processes, await client.GetStringAsync("/"));
        await Cluster.HoldsAsync(
            async () =>
                (
                    await Cluster.Lan.Outer.TryAsync(
                        "curl",
                        "-so/dev/null",
                        "-w%{redirect_url}",
                        "-HHost: www.mailer.example",
                        $"http://{Cluster.Hosts[1].Address}/a?b"
                    )
                ).Output == "http://mailer.example/a?b",
            "the redirect"
        );
        await Cluster.OrchAsync("scale", "deploy/web", "--replicas", "0", "-n", "mailer");
        Assert.Contains("web stays scaled to 0", (await DeployAsync("mailer")).Succeeded().Error);
        await RemoveAsync("mailer");

        Task LogsAsync(string service, string line) =>
            Cluster.HoldsAsync(
                async () =>
                    (await Cluster.OrchAsync("app", "logs", "-p", "mailer", service)).Output.Contains(
                        line,
                        StringComparison.Ordinal
                    ),
                line
            );
    }

    public void Dispose() => _folder.Delete(recursive: true);

    async Task WriteDockerfileAsync(string page, int port, string instruction = "", string start = "")
    {
        await File.WriteAllTextAsync($"{_folder}/page", page);
        await File.WriteAllTextAsync($"{_folder}/start", start + Serve);
        await File.WriteAllTextAsync(
            $"{_folder}/Dockerfile",
            $"FROM hello:1\nCOPY page /site/index.html\nCOPY start /\nENV PORT={port}\nEXPOSE {port}\n{instruction}\nCMD [\"sh\", \"/start\"]\n"
        );
    }

    HttpClient Client(string host) =>
        new(Cluster.Lan.Outer.Handler(IPAddress.Parse(Cluster.Hosts[1].Address)))
        {
            BaseAddress = new($"http://{host}"),
        };

    async Task<ShellResult> DeployAsync(string project, params string[] flags)
    {
        var result = await Shell.TryAsync([
            "env",
            "-C",
            _folder.FullName,
            .. Cluster.OrchCommand(["deploy", "-p", project, .. flags]),
        ]);
        log.WriteLine($"{DateTime.UtcNow:HH:mm:ss} exit {result.ExitCode}\n{result.Error}");
        return result;
    }

    async Task RemoveAsync(string project) => await Cluster.OrchAsync("compose", "-p", project, "down", "-v");
}
