using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>What the Docker of the parity tests can't show: Traefik's labels on several nodes, and BuildKit's flags.</summary>
[Collection(OnTheSharedCluster.Name)]
public sealed class ComposeRouteTests(SharedCluster shared) : IDisposable
{
    /// <summary>The password is "password".</summary>
    const string Project = """
        name: routed
        services:
          app:
            image: routed:1
            command: httpd -f -p 7000 -h /site
            stop_signal: SIGKILL
            labels:
              traefik.http.routers.site.rule: Host(`routed.example`)
              traefik.http.routers.old.rule: Host(`routed.example`) && PathPrefix(`/old`)
              traefik.http.routers.old.middlewares: strip,login
              traefik.http.routers.admin.rule: Host(`routed.example`) && PathPrefix(`/admin`)
              traefik.http.routers.admin.middlewares: sso@file
              traefik.http.middlewares.strip.stripprefix.prefixes: /old
              traefik.http.middlewares.login.basicauth.users: ann:{SHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g=
        """;

    readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("compose-");

    TestCluster Cluster => shared.Cluster;

    [Fact]
    public async Task An_image_from_named_contexts_is_served_by_its_labels_through_every_ingress()
    {
        var (pages, context) = (_folder.CreateSubdirectory("pages"), _folder.CreateSubdirectory("context"));
        await File.WriteAllTextAsync($"{pages}/page", "from pages");
        await File.WriteAllTextAsync($"{context}/page", "from the main context");
        await File.WriteAllTextAsync(
            $"{context}/Dockerfile",
            "FROM base\nCOPY page /main\nCOPY --from=pages page /site/\nEXPOSE 7000\n"
        );
        await File.WriteAllTextAsync($"{_folder}/compose.yaml", Project);
        var flags =
            $"--progress=plain --push --load --rm --iidfile {_folder}/id --build-context pages={pages} --build-context base=docker-image://hello:1";
        await Cluster.OrchAsync(["image", "build", "-t", "routed:1", .. flags.Split(' '), $"{context}"]);
        Assert.StartsWith("sha256:", await File.ReadAllTextAsync($"{_folder}/id"));

        Assert.Contains("the middleware sso@file is not enforced", (await ComposeAsync("up", "--wait")).Error);

        foreach (var host in Cluster.Hosts)
        {
            await ServedAsync(host, "page", "from pages 200");
            await ServedAsync(host, "old/page", "from pages 200", "-u", "ann:password");
            await ServedAsync(host, "old/page", " 401");
            await ServedAsync(host, "admin.php", " 503");
        }

        await ComposeAsync("down", "-v");
        Assert.Empty(await Cluster.ListAsync("ingresses", "-n", "routed"));
        await Cluster.OrchAsync("image", "rm", "routed:1");
    }

    public void Dispose() => _folder.Delete(recursive: true);

    Task<ShellResult> ComposeAsync(params string[] arguments) =>
        Cluster.OrchAsync(["compose", "-f", $"{_folder}/compose.yaml", .. arguments]);

    Task ServedAsync(LanHost host, string path, string end, params string[] more)
    {
        string[] curl =
        [
            "curl",
            "-s",
            "-m10",
            "-w",
            " %{http_code}",
            "-H",
            "Host: routed.example",
            .. more,
            $"{host.Address}/{path}",
        ];
        return Cluster.HoldsAsync(
            async () => (await Cluster.Lan.Outer.TryAsync(curl)).Output.EndsWith(end, StringComparison.Ordinal),
            $"\"{end}\" from /{path} through {host.Name}"
        );
    }
}
