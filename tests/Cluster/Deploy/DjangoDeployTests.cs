using System.Net;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;
using Xunit.Abstractions;

namespace Orchestrator.Cluster.Deploy;

/// <summary>The shop, deployed once for all tests of the class. Each leaves it serving.</summary>
public sealed class DeployedShop : IAsyncLifetime, IAsyncDisposable
{
    public DjangoShop Shop { get; } = new();

    public ShellResult First { get; private set; } = new("", -1, "", "");

    public async Task InitializeAsync()
    {
        await Shop.StartAsync();
        First = (await Shop.OrchAsync("deploy", "--host", DjangoShop.Host)).Succeeded();
    }

    public ValueTask DisposeAsync() => Shop.DisposeAsync();

    Task IAsyncLifetime.DisposeAsync() => DisposeAsync().AsTask();
}

/// <summary><c>orch deploy</c> of Django under gunicorn with PostgreSQL, with a certificate from Pebble and names from BIND.</summary>
public sealed class DjangoDeployTests(DeployedShop deployed, ITestOutputHelper log)
    : IClassFixture<DeployedShop>,
        IDisposable
{
    const string Url = $"https://{DjangoShop.Host}/\n";

    readonly DjangoShop _shop = deployed.Shop;
    readonly HttpClient _client = deployed.Shop.Client();

    TestCluster Cluster => _shop.Cluster;

    /// <summary>Each also changes a Secret, which the old release must not get. The texts are the cause and a line of the log.</summary>
    (Func<Task> Break, string[] Texts)[] Failures =>
        [
            (
                () => _shop.EditAsync("Dockerfile", "COPY . .", "RUN echo no compiler here && false"),
                ["error: service web", "no compiler here"]
            ),
            (
                () =>
                    _shop.WriteAsync(
                        "shop/migrations/0002_bad.py",
                        "from django.db import migrations as m\nclass Migration(m.Migration):\n  dependencies = [('shop', '0001_initial')]\n  operations = [m.RunSQL('alter table missing add x int')]\n"
                    ),
                ["error: migrate: failed with code 1", "relation \"missing\" does not exist"]
            ),
            (
                () => _shop.EditAsync("shop/wsgi.py", "application =", "import typo\napplication ="),
                ["error: web: keeps crashing", "No module named 'typo'"]
            ),
            (
                () => _shop.EditAsync("Dockerfile", "0.0.0.0:8000", "0.0.0.0:9000"),
                ["error: web: does not respond on port 8000", "Listening at: http://0.0.0.0:9000"]
            ),
        ];

    [CondaFact(CondaPrograms.Django)]
    public async Task The_first_deploy_prints_a_url_that_works_as_behind_nginx()
    {
        Assert.Equal(Url, deployed.First.Output);
        Assert.DoesNotContain("warning:", deployed.First.Error);

        using StringContent item = new("café");
        using var created = await _client.PostAsync("/orders", item);
        var raw = await Cluster.Lan.Outer.RunAsync(
            "curl",
            "-sk",
            "--resolve",
            $"{DjangoShop.Host}:443:{Cluster.Hosts[0].Address}",
            $"https://{DjangoShop.Host}/orders?item=café"
        );
        using var deleted = await _client.DeleteAsync("/orders?item=café");
        using var plain = await _client.GetAsync($"http://{DjangoShop.Host}/version");
        Assert.Equal(
            ("1", HttpStatusCode.NoContent, HttpStatusCode.PermanentRedirect),
            (raw.Output, deleted.StatusCode, plain.StatusCode)
        );

        await _shop.ResetAsync();
        foreach (
            var command in (string[])
                ["logs deploy/web", "get deployment web", "describe svc/db", "exec deploy/web -- true", "get pods"]
        )
            Assert.Contains(
                "in namespace shop, that of this folder's project; add -n shop",
                (await _shop.OrchAsync(command.Split(' '))).Error
            );
        Assert.DoesNotContain("-n shop", (await _shop.OrchAsync("get", "deploy/other")).Error);
        Assert.Contains("runs by `orch deploy`", (await _shop.OrchAsync("compose", "up", "-d")).Error);
    }

    [CondaFact(CondaPrograms.Django)]
    public async Task No_request_fails_through_good_deploys_bad_ones_and_a_rollback()
    {
        var (rounds, item) = (Cases.Or(1, 10), "steady");
        await using var visitors = Visit(item);
        var (serving, earlier) = (await VersionAsync(), "");
        for (var round = 0; round < Math.Max(rounds, Failures.Length); round++)
        {
            if (round < rounds)
            {
                await _shop.ResetAsync();
                await _shop.SetVersionAsync($"good-{round}");
                await _shop.EditAsync("shop.env", "hello", $"hi{round}");
                Assert.Equal(
                    Url,
                    (await DeployAsync("--import-env", "--monitor", rounds > 1 ? "20s" : "2s", "--timeout", "60s"))
                        .Succeeded()
                        .Output
                );
                (serving, earlier) = ($"hi{round} good-{round}", serving);
                Assert.Equal(serving, await VersionAsync());
            }

            await _shop.ResetAsync();
            var (breakIt, texts) = Failures[round % Failures.Length];
            await breakIt();
            await _shop.EditAsync("shop.env", "hello", "broken");
            var failed = await DeployAsync(
                "--import-env",
                "--timeout",
                texts[0].Contains("port", StringComparison.Ordinal) ? "10s" : "60s"
            );
            Assert.Equal((1, ""), (failed.ExitCode, failed.Output));
            Assert.All(texts, text => Assert.Contains(text, failed.Error));
            Assert.Equal(serving, await VersionAsync());
        }

        Assert.Equal(Url, (await DeployAsync("--rollback")).Succeeded().Output);
        await Eventually.HoldsAsync(
            async () => await VersionAsync() == earlier,
            "the release before the last good one"
        );
        await visitors.DisposeAsync();
        log.WriteLine($"{visitors.Created} orders");
        Assert.Empty(visitors.Failures);
        Assert.Equal($"{visitors.Created}", await _client.GetStringAsync($"/orders?item={item}"));
        await Cluster.HoldsAsync(
            async () => (await Cluster.TryOrchAsync("status", "-n", "shop")).ExitCode == 0,
            "no problem to be left"
        );
        Assert.InRange(
            (await Cluster.ListAsync("secrets", "-n", "shop", "-l", "!deploy.orchestrator/release-of")).Count,
            1,
            6
        );
    }

    [CondaFact(CondaPrograms.Django)]
    public async Task A_release_that_returns_500s_is_taken_back_also_after_the_command_was_killed()
    {
        foreach (var isKilled in (bool[])[true, false])
        {
            var serving = await VersionAsync();
            await _shop.ResetAsync();
            await _shop.SetVersionAsync($"500-{isKilled}");
            await _shop.EditAsync("shop/urls.py", "Order.objects.create", "Order.objects.craete");
            await using var visitors = Visit("lost");
            await using var deploy = RunningProgram.Start(
                _shop.Command("deploy", "--monitor", "20s", "--timeout", "60s")
            );
            await Eventually.HoldsAsync(
                () => deploy.Output.Contains(Url, StringComparison.Ordinal),
                "the URL",
                () => deploy.Output
            );
            if (isKilled)
                deploy.Signal(RunningProgram.Kill);

            var exit = await deploy.EndedAsync(TimeSpan.FromMinutes(2));
            await Eventually.HoldsAsync(
                async () => await VersionAsync() == serving,
                "the earlier release",
                () => deploy.Output
            );
            await visitors.DisposeAsync();
            log.WriteLine($"{deploy.Output}requests failed for {visitors.FailedFor.TotalSeconds:0.0} s");
            Assert.All(visitors.Failures, each => Assert.Contains("POST", each));
            if (isKilled)
            {
                Assert.Contains(
                    "rolled back",
                    (await Cluster.OrchAsync("describe", "deploy/web", "-n", "shop")).Output
                );
                continue;
            }

            Assert.Equal(1, exit);
            Assert.All(
                (string[])
                    [
                        "failed after it was interrupted",
                        "requests failed (the application responds with 500)",
                        "craete",
                    ],
                text => Assert.Contains(text, deploy.Output)
            );
        }
    }

    [CondaFact(CondaPrograms.Django)]
    public async Task A_CI_credential_deploys_previews_that_reach_no_other_data_and_replaces_no_other_image()
    {
        var config = $"{Cluster.Lan.Directory}/ci.yaml";
        await File.WriteAllTextAsync(config, (await Cluster.OrchAsync("user", "add", "ci", "--app", "shop")).Output);
        await _shop.ResetAsync();
        await _shop.SetVersionAsync("preview");
        File.Copy($"{_shop.Folder}/shop.env", $"{_shop.Folder}/shop.env.preview");
        var production = await VersionAsync();

        Assert.Equal(
            $"https://pr-1.{DjangoShop.Host}/\n",
            (await CiAsync("deploy --preview pr-1 --public --timeout 60s")).Succeeded().Output
        );

        using var preview = _shop.Client($"pr-1.{DjangoShop.Host}");
        Assert.Equal(
            ("hello preview", "0", production),
            (await preview.GetStringAsync("/version"), await preview.GetStringAsync("/orders"), await VersionAsync())
        );
        var database = (await Cluster.ListAsync("pods", "-n", "shop", "-l", "compose.orchestrator/service=db"))[0][
            "status"
        ]?["podIP"];
        foreach (
            var (address, isReached) in ((string, bool)[])
                [
                    ("db 5432", true),
                    ($"{database} 5432", false),
                    ($"{Lan.OuterAddress} 14000", false),
                    ($"{Cluster.Hosts[0].Address} 6440", false),
                ]
        )
            Assert.Equal(
                isReached,
                (await CiAsync($"exec -n shop--pr-1 deploy/web -- busybox nc -w 2 {address} -e busybox true")).ExitCode
                    == 0
            );
        Assert.Contains("needs an administrator", (await CiAsync("deploy --preview pr-1 --allow-internet")).Error);
        foreach (var image in (string[])["python:3.12-slim", "orch.internal/other/web"])
            Assert.Contains(
                "may push only images named orch.internal/shop/NAME",
                (await CiAsync($"image build -t {image} .")).Error
            );
        Assert.Contains("forbidden", (await CiAsync("deploy -n default --host other.deploy.test -p other")).Error);

        // The same credential deploys production, and leaves its database alone.
        Assert.Equal(Url, (await CiAsync("deploy --import-env --monitor 0 --timeout 60s")).Succeeded().Output);
        Assert.Equal(
            $"{database}",
            $"{(await Cluster.ListAsync("pods", "-n", "shop", "-l", "compose.orchestrator/service=db"))[0]["status"]?["podIP"]}"
        );

        await Cluster.OrchAsync(
            "annotate",
            "namespace",
            "shop--pr-1",
            "deploy.orchestrator/ttl-seconds=1",
            "--overwrite"
        );
        await Cluster.HoldsAsync(
            async () =>
                (await Cluster.ListAsync("pv")).Count == 1
                && (await Cluster.ListAsync("ns", "-l", "deploy.orchestrator/preview-of")).Count == 0,
            "the preview and its volume to be gone"
        );
        Assert.Equal("hello preview", await VersionAsync());

        Task<ShellResult> CiAsync(string command) => _shop.OrchAsync(["--kubeconfig", config, .. command.Split(' ')]);
    }

    [CondaFact(CondaPrograms.Django)]
    public async Task A_wildcard_host_gets_its_certificate_by_DNS()
    {
        await _shop.AddDnsIssuerAsync();
        await _shop.WriteAsync(
            "tenants.yaml",
            "name: tenants\nservices: {web: {image: 'python:3.12-slim', command: python -m http.server 80, expose: [80], stop_signal: SIGKILL}}"
        );

        (
            await DeployAsync(
                "-f",
                "tenants.yaml",
                "--host",
                "tenants.deploy.test",
                "--host",
                "*.tenants.deploy.test",
                "--issuer",
                "dns"
            )
        ).Succeeded();

        await Cluster.HoldsAsync(
            async () =>
                (
                    await Cluster.TryOrchAsync("get", "secret", "-n", "tenants", "tls.x--wildcard.tenants.deploy.test")
                ).ExitCode == 0,
            "the wildcard's certificate"
        );
        using var tenant = _shop.Client("ann.tenants.deploy.test");
        await Eventually.HoldsAsync(
            async () =>
                await tenant
                    .GetStringAsync("/")
                    .ContinueWith(page => page.IsCompletedSuccessfully, TaskScheduler.Default),
            "a page under that certificate"
        );
        await Cluster.OrchAsync("delete", "namespace", "tenants");
    }

    public void Dispose() => _client.Dispose();

    Visitors Visit(string item) =>
        new(
            _client,
            () => new(HttpMethod.Get, "/version"),
            () => new(HttpMethod.Post, "/orders") { Content = new StringContent(item) }
        );

    Task<string> VersionAsync() => _client.GetStringAsync("/version");

    async Task<ShellResult> DeployAsync(params string[] flags)
    {
        var result = await _shop.OrchAsync(["deploy", .. flags]);
        log.WriteLine($"{DateTime.UtcNow:HH:mm:ss} exit {result.ExitCode}\n{result.Error}");
        return result;
    }
}
