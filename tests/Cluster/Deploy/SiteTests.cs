using System.Net;
using System.Text;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster.Deploy;

/// <summary>Previews, redirects and maintenance mode, with certificates from Pebble and names from BIND.</summary>
public sealed class SiteTests : IAsyncLifetime, IAsyncDisposable
{
    const string Host = "site.deploy.test";

    readonly DjangoShop _shop = new();

    public async Task InitializeAsync()
    {
        await _shop.StartAsync();
        await _shop.AddDnsIssuerAsync();
        await Shell.RunAsync("find", _shop.Folder, "-mindepth", "1", "-delete");
        await _shop.WriteAsync(
            "Dockerfile",
            "FROM python:3.12-slim\nCOPY page /site/index.html\nEXPOSE 80\nSTOPSIGNAL SIGKILL\nCMD [\"python\", \"-m\", \"http.server\", \"-d\", \"/site\", \"80\"]\n"
        );
    }

    public ValueTask DisposeAsync() => _shop.DisposeAsync();

    Task IAsyncLifetime.DisposeAsync() => DisposeAsync().AsTask();

    [CondaFact(CondaPrograms.Django)]
    public async Task A_site_has_a_redirect_a_branchs_preview_behind_a_login_and_maintenance_mode()
    {
        await _shop.WriteAsync("page", "one");
        var first = await OrchAsync($"deploy -p site --host {Host} --redirect www.{Host} --issuer dns --monitor 2s");
        Assert.Equal($"https://{Host}/\n", first.Output);
        using (var moved = await GetAsync($"www.{Host}", "/a%20b?c=d"))
            Assert.Equal(
                (HttpStatusCode.PermanentRedirect, $"https://{Host}/a%20b?c=d"),
                (moved.StatusCode, moved.Headers.Location?.OriginalString)
            );

        await PreviewAsync();
        await MaintainAsync();
    }

    async Task PreviewAsync()
    {
        var config = $"{_shop.Cluster.Lan.Directory}/ci.yaml";
        await File.WriteAllTextAsync(config, (await OrchAsync("user add ci --app site --previews")).Output);
        var ci = $"--kubeconfig {config}";
        await _shop.WriteAsync("page", "branch");

        var deployed = await OrchAsync($"{ci} deploy -p site --preview feature/newApi");

        var (host, password) = (new Uri(deployed.Output.Trim()).Host, PasswordIn(deployed));
        var home = $"site--{host.Split('.')[0]}";
        Assert.Equal(
            ("401", "branch", "one"),
            (await PageAsync(host), await PageAsync(host, password), await PageAsync(Host))
        );
        Assert.DoesNotContain("tls", (await OrchAsync($"{ci} get secrets -n {home}")).Output);
        Assert.Equal(password, PasswordIn(await OrchAsync($"{ci} deploy -p site --preview feature/newApi")));
        Assert.Matches($"feature/newApi +{home} +{host} ", (await OrchAsync($"{ci} app previews -p site")).Output);
        string[] forbidden =
        [
            "deploy -p site",
            "get secrets -n site",
            "logs -n site deploy/web",
            "app maintenance on -p site",
        ];
        foreach (var command in forbidden)
            Assert.Contains("forbidden", (await _shop.OrchAsync($"{ci} {command}".Split(' '))).Error);

        await OrchAsync($"{ci} deploy -p site --preview feature/newApi --public");
        await _shop.Cluster.HoldsAsync(async () => await PageAsync(host) == "branch", "the preview to be public");
        await OrchAsync($"{ci} deploy -p site --preview feature/newApi --remove");

        static string PasswordIn(ShellResult deploy) => deploy.Error.Split("password ")[1].Split('\n')[0];
    }

    async Task MaintainAsync()
    {
        await OrchAsync("app maintenance on -p site");
        await _shop.Cluster.HoldsAsync(async () => await PageAsync(Host) == "503", "the maintenance page");
        await _shop.WriteAsync("page", "two");

        using (var client = _shop.Client(Host))
        await using (new Visitors(client, () => new(HttpMethod.Get, "/")))
            Assert.Contains(
                "still in maintenance",
                (await OrchAsync($"deploy -p site --host {Host} --host added.deploy.test --monitor 12s")).Error
            );

        Assert.Equal(("503", "503"), (await PageAsync(Host), await PageAsync("added.deploy.test")));
        Assert.Contains("still in maintenance", (await OrchAsync("deploy -p site --rollback")).Error);
        await OrchAsync("app maintenance off -p site");
        await _shop.Cluster.HoldsAsync(async () => await PageAsync(Host) == "one", "the first release");
    }

    async Task<ShellResult> OrchAsync(string command) => (await _shop.OrchAsync(command.Split(' '))).Succeeded();

    async Task<string> PageAsync(string host, string? password = null)
    {
        using var response = await GetAsync(host, "/", password);
        return response.IsSuccessStatusCode
            ? await response.Content.ReadAsStringAsync()
            : $"{(int)response.StatusCode}";
    }

    async Task<HttpResponseMessage> GetAsync(string host, string path, string? password = null)
    {
        using var client = _shop.Client(host);
        if (password is not null)
            client.DefaultRequestHeaders.Authorization = new(
                "Basic",
                Convert.ToBase64String(Encoding.UTF8.GetBytes($"preview:{password}"))
            );
        return await client.GetAsync(path);
    }
}
