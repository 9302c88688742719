using System.Net;
using Orchestrator.Testing.Clusters;
using Xunit.Abstractions;

namespace Orchestrator.Cluster.Deploy;

/// <summary>Which files of its folder an application serves after a deploy, a failure and a rollback.</summary>
[Collection(OnTheSharedCluster.Name)]
public sealed class DeployFilesTests(SharedCluster shared, ITestOutputHelper log) : IDisposable
{
    const string Serve = """[sh, -c, "trap 'kill $$!; exit' TERM; httpd -f -p 80 -h /www & wait"]""";

    readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("deploy-");

    TestCluster Cluster => shared.Cluster;

    [Fact]
    public async Task An_image_has_no_private_file_and_serves_the_assets_of_the_one_before()
    {
        Write("compose.yaml", $"services: {{web: {{build: ., expose: [80], command: {Serve}}}}}");
        Write("Dockerfile", "FROM hello:1\nCOPY . /www\nCOPY dist /www/static");
        Write(".gitignore", "dist\n*.log");
        foreach (var path in (string[])[".env", "debug.log", "index.html", "dist/app.3f9c1ab2.js", "dist/admin.js"])
            Write(path, "KEY=1");
        await Shell.RunAsync("git", "init", "-q", _folder.FullName);

        var first = (await FirstDeployAsync("assets")).Succeeded();
        Assert.Contains(".env, .git, debug.log", first.Error);
        Assert.Equal(
            "404 404 404 KEY=1",
            await GetAsync("assets", ".env", ".git/HEAD", "debug.log", "static/admin.js")
        );

        Directory.Delete($"{_folder}/dist", recursive: true);
        Write("dist/app.77aa01cd.js", "2");
        (await OrchAsync("deploy", "-p", "assets")).Succeeded();
        string[] scripts = ["static/app.3f9c1ab2.js", "static/app.77aa01cd.js", "static/admin.js"];
        Assert.Equal("KEY=1 2 404", await GetAsync("assets", scripts));

        string[] generation = ["get", "deployment", "web", "-n", "assets", "-o", "jsonpath={.spec.template}"];
        var before = (await Cluster.OrchAsync(generation)).Output;
        (await OrchAsync("deploy", "-p", "assets")).Succeeded();
        Assert.Equal(before, (await Cluster.OrchAsync(generation)).Output);
        await Cluster.OrchAsync("compose", "-p", "assets", "down", "-v");
    }

    [Fact]
    public async Task Mounted_files_change_after_the_migration_and_go_back_without_the_uploads()
    {
        Write(
            "compose.yaml",
            $$$"""
            services:
              migrate: {build: ., command: [sh, /db/migrate], volumes: ["./html/db:/db:ro"]}
              web:
                build: .
                command: {{{Serve}}}
                expose: [80]
                volumes: ["./html:/www", "./data:/www/data", "./conf:/www/conf:ro"]
                depends_on: {migrate: {condition: service_completed_successfully}}
            """
        );
        Write(".gitignore", "/data");
        foreach (var path in (string[])["html/.env", "html/edited", "data/rows", "conf/.env", "conf/site"])
            Write(path, "A=1");
        await Shell.RunAsync("git", "init", "-q", _folder.FullName);
        Edit("1", "true");
        (await FirstDeployAsync("mounts")).Succeeded();
        Assert.Equal("404 404 404 A=1", await GetAsync("mounts", ".env", "data/rows", "conf/.env", "conf/site"));
        string[] paths = ["index.html", "new/page", "db/migrate", "edited", "upload"];

        // The migration fails, and shows what the site serves meanwhile.
        Edit("2", "echo served: $(wget -qO- http://web/); false");
        Write("html/new/page", "new");
        Write("html/edited", "A=2");
        var failed = await OrchAsync("deploy", "-p", "mounts");
        Assert.Equal(1, failed.ExitCode);
        Assert.Contains("served: 1", failed.Error);
        Assert.Equal("1 404 true A=1 404", await GetAsync("mounts", paths));

        Edit("3", "exit 0");
        var repaired = (await OrchAsync("deploy", "-p", "mounts")).Succeeded();
        Assert.Contains("web: pulling the new image before the old one stops", repaired.Error);
        Assert.Equal("3 new exit 0 A=2 404", await GetAsync("mounts", paths));

        const string Upload = "echo -n mine | tee /www/edited /www/upload";
        (await OrchAsync("compose", "-p", "mounts", "exec", "-T", "web", "sh", "-c", Upload)).Succeeded();
        Directory.Delete($"{_folder}/html", recursive: true);
        (await OrchAsync("deploy", "-p", "mounts", "--rollback")).Succeeded();
        Assert.Equal("1 404 true mine mine", await GetAsync("mounts", paths));
        (await OrchAsync("deploy", "-p", "mounts", "--rollback")).Succeeded();
        Assert.Equal("3 new exit 0 mine mine", await GetAsync("mounts", paths));
        await Cluster.OrchAsync("delete", "namespace", "mounts");

        void Edit(string page, string migration)
        {
            Write("Dockerfile", $"FROM hello:1\nENV PAGE={page}");
            Write("html/index.html", page);
            Write("html/db/migrate", migration);
        }
    }

    public void Dispose() => _folder.Delete(recursive: true);

    void Write(string path, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName($"{_folder}/{path}") ?? "");
        File.WriteAllText($"{_folder}/{path}", text);
    }

    /// <returns>Each path's content, or the status of its failure.</returns>
    async Task<string> GetAsync(string project, params string[] paths)
    {
        using HttpClient client = new(Cluster.Lan.Outer.Handler(IPAddress.Parse(Cluster.Hosts[1].Address)));
        List<string> results = [];
        foreach (var path in paths)
        {
            using var response = await client.GetAsync($"http://{project}.example/{path}");
            results.Add(
                response.IsSuccessStatusCode ? await response.Content.ReadAsStringAsync() : $"{response.StatusCode:D}"
            );
        }

        return string.Join(' ', results);
    }

    Task<ShellResult> FirstDeployAsync(string project) =>
        OrchAsync("deploy", "-p", project, "--host", $"{project}.example", "--issuer", "none", "--monitor", "0");

    async Task<ShellResult> OrchAsync(params string[] arguments)
    {
        var result = await Shell.TryAsync(["env", "-C", _folder.FullName, .. Cluster.OrchCommand(arguments)]);
        log.WriteLine(
            $"{DateTime.UtcNow:HH:mm:ss} {string.Join(' ', arguments)}: exit {result.ExitCode}\n{result.Error}"
        );
        return result;
    }
}
