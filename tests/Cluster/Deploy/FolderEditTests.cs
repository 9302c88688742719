using System.Net;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;
using Xunit.Abstractions;

namespace Orchestrator.Cluster.Deploy;

/// <summary>Whatever people do to a folder, no deploy of it loses data or a variable, or exposes something.</summary>
[Collection(OnTheSharedCluster.Name)]
public sealed class FolderEditTests(SharedCluster shared, ITestOutputHelper log) : IDisposable
{
    const string Project = "edited",
        Host = "edited.example",
        Port = "15432",
        DotEnv = "PASSWORD=production-password\nSESSION_KEY=production-key\n";

    /// <summary>The harmless ones must deploy, so that refusing everything does not pass.</summary>
    static readonly (string Name, bool IsHarmless, Func<Folder, Folder> Apply)[] Edits =
    [
        ("change the code", true, each => each with { Version = each.Version + 1 }),
        ("rename the database", true, each => each with { Database = each.Database == "db" ? "store" : "db" }),
        ("move the folder", true, each => each with { Parent = $"{each.Parent}x" }),
        ("lose the env files", true, each => each with { DotEnv = null }),
        ("use a developer's .env", true, each => each with { DotEnv = "PASSWORD=dev\nSESSION_KEY=dev\nDEBUG=1\n" }),
        ("add an override file", true, each => each with { HasOverride = true }),
        ("add a port", true, each => each with { Extra = $"ports: ['{Port}:5432']" }),
        ("add a port with an address", false, each => each with { Extra = $"ports: ['0.0.0.0:{Port}:5432']" }),
        ("add a route", false, each =>
            each with
            {
                Extra = $"labels: ['traefik.http.routers.db.rule=Host(`db.{Host}`)']",
            }
        ),
        ("publish another service as the site", false, each => each with { Extra = "ports: ['80:8080']" }),
        ("rename the volume", false, each => each with { Volume = $"{each.Volume}2" }),
        ("mount the volume elsewhere", false, each => each with { Target = "/elsewhere" }),
        ("remove the database", false, each => each with { HasDatabase = false }),
        ("rename a variable with a default", false, each => each with { Key = "SESSION_SECRET" }),
        ("remove the env file from the service", false, each => each with { ReadsEnvFile = false }),
        ("deploy another site from a folder of this name", false, each => each with { Host = "other.example" }),
    ];

    readonly DirectoryInfo _scratch = Directory.CreateTempSubdirectory("edits-");

    TestCluster Cluster => shared.Cluster;

    [Fact]
    public async Task No_edit_loses_data_or_a_variable_or_exposes_something()
    {
        Random random = new(Cases.Seed);
        Folder deployed = new();
        (await DeployAsync(deployed, "--issuer", "none", "--monitor", "0")).Succeeded();
        await InAsync(deployed.Database, "echo orders >/data/marker");
        var order = Enumerable.Range(0, Cases.Or(1, 4)).SelectMany(_ => Edits).ToArray();
        random.Shuffle(order);
        foreach (var (name, isHarmless, apply) in order)
        {
            var edited = apply(deployed);
            var result = await DeployAsync(edited);
            log.WriteLine($"seed {Cases.Seed}, {name}: exit {result.ExitCode}\n{result.Error}");

            if (isHarmless || result.ExitCode == 0)
                (deployed, _) = (edited, result.Succeeded());
            else
                Assert.Matches("--allow |-p NAME", result.Error);
            await IsIntactAsync(deployed);
        }

        var consented = deployed with { Volume = "fresh" };
        (await DeployAsync(consented, "--allow", $"data:{deployed.Volume}")).Succeeded();
        Assert.Equal("", await InAsync(consented.Database, "ls /data"));
        await Cluster.OrchAsync("deploy", "-p", Project, "--rollback", "--allow", "data:fresh");
        await IsIntactAsync(deployed);
        await Cluster.OrchAsync("compose", "-p", Project, "down", "-v");
        Assert.Empty(await Cluster.ListAsync("secrets", "-A", "-l", $"deploy.orchestrator/release-of={Project}"));
    }

    public void Dispose() => _scratch.Delete(recursive: true);

    async Task IsIntactAsync(Folder folder)
    {
        Assert.Equal("orders\nproduction-token\n", await InAsync(folder.Database, "cat /data/marker; echo $TOKEN"));
        using HttpClient client = new(Cluster.Lan.Outer.Handler(IPAddress.Parse(Cluster.Hosts[0].Address)));
        await Cluster.HoldsAsync(
            async () =>
                await client.GetStringAsync($"http://{Host}/")
                == $"{folder.Version} production-password production-key\n",
            "the site with its variables"
        );
        using var database = await client.GetAsync($"http://db.{Host}/");
        Assert.Equal(HttpStatusCode.NotFound, database.StatusCode);
        foreach (var node in Cluster.Hosts)
            Assert.NotEqual(
                0,
                (await Cluster.Lan.Outer.TryAsync("curl", "-sm2", $"http://{node.Address}:{Port}/")).ExitCode
            );
    }

    async Task<string> InAsync(string service, string script) =>
        (await Cluster.OrchAsync("app", "exec", "-p", Project, "-T", service, "sh", "-c", script)).Output;

    async Task<ShellResult> DeployAsync(Folder folder, params string[] flags)
    {
        var directory = _scratch.CreateSubdirectory($"{folder.Parent}/{Project}");
        foreach (var file in directory.GetFiles())
            file.Delete();
        foreach (var (name, text) in folder.Files().Where(each => each.Text is not null))
            await File.WriteAllTextAsync($"{directory}/{name}", text);
        return await Shell.TryAsync([
            "env",
            "-C",
            directory.FullName,
            .. Cluster.OrchCommand(["deploy", "--host", folder.Host, .. flags]),
        ]);
    }

    sealed record Folder(
        string Parent = "home",
        string Host = FolderEditTests.Host,
        int Version = 1,
        string Database = "db",
        bool HasDatabase = true,
        string Volume = "data",
        string Target = "/data",
        string Key = "SESSION_KEY",
        bool ReadsEnvFile = true,
        string Extra = "",
        bool HasOverride = false,
        string? DotEnv = FolderEditTests.DotEnv
    )
    {
        const string Serve =
            "trap exit TERM; mkdir -p /site; echo $$PAGE $$PASSWORD $$SESSION_KEY $$DEBUG >/site/index.html; httpd -f -p $$0 -h /site & wait";

        public IEnumerable<(string Name, string? Text)> Files() =>
            [
                (".env", DotEnv),
                (
                    "db.env",
                    DotEnv is null ? null : $"TOKEN={(DotEnv == FolderEditTests.DotEnv ? "production-token" : "dev")}\n"
                ),
                (
                    "compose.override.yaml",
                    HasOverride
                        ? $"services: {{web: {{environment: [DEBUG=1], ports: ['0.0.0.0:{Port}:8000']}}}}"
                        : null
                ),
                ("compose.yaml", $"volumes: {{{Volume}: }}\nservices:\n{Web}\n{(HasDatabase ? Store : "")}"),
            ];

        string Web =>
            $$"""
                  web:
                    image: hello:1
                    command: [sh, -c, "{{Serve}}", "8000"]
                    expose: [8000]
                    environment:
                      PAGE: {{Version}}
                      PASSWORD: ${PASSWORD}
                      SESSION_KEY: ${{{Key}}:-dev}
                      DEBUG: ${DEBUG:-}
                """;

        string Store =>
            $$"""
                  {{Database}}:
                    image: hello:1
                    command: [sh, -c, "{{Serve}}", "5432"]
                    restart: always
                    volumes: ["{{Volume}}:{{Target}}"]
                    env_file: [{{(ReadsEnvFile ? "db.env" : "")}}]
                    {{Extra}}
                """;
    }
}
