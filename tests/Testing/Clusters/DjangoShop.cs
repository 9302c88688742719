using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Orchestrator.Testing.Clusters;

/// <summary>A checkout of the Django application in manifests/shop, and a cluster with BIND and Pebble to deploy it to.</summary>
public sealed class DjangoShop : IAsyncDisposable
{
    public const string Host = "shop.deploy.test";

    readonly Stack<IAsyncDisposable> _parts = [];
    TestCluster? _cluster;
    BindServer? _dns;
    PebbleServer? _pebble;

    public TestCluster Cluster => _cluster ?? throw new InvalidOperationException("it has not started");

    /// <summary>The example as it is. Otherwise tests/Testing/Shop reduces it to the site and its database.</summary>
    public bool IsComplete { get; init; }

    /// <summary>The name of the checkout in which commands run and files are edited.</summary>
    public string Checkout { get; set; } = "checkout";

    public string Folder => $"{Cluster.Lan.Directory}/{Checkout}";

    /// <summary>Runs a command with BIND as its only name server.</summary>
    string[] WithDns =>
        [
            "unshare",
            "--mount",
            "--propagation=slave",
            "sh",
            "-c",
            "mount --bind \"$0\" /etc/resolv.conf && exec \"$@\"",
            $"{_dns?.ResolvConf}",
        ];

    public async Task StartAsync()
    {
        TestImage[] needed =
        [
            TestImage.Django,
            TestImage.Postgres,
            .. IsComplete ? [TestImage.Redis] : (TestImage[])[],
        ];
        var images = Task.WhenAll(needed.Select(image => image.ArchiveAsync()));
        _cluster = await TestCluster.BootAsync(async lan =>
        {
            var (host, address) = (lan.Hosts[0], IPAddress.Parse(Lan.OuterAddress));
            _parts.Push(_dns = await BindServer.StartAsync("deploy.test", address, lan.Outer, $"* A {host.Address}"));
            _parts.Push(_pebble = await PebbleServer.StartAsync(lan, address));
            host.Variables = WithDns;
        });
        await Cluster.ApplyAsync($"{_pebble?.ClusterIssuer}");
        foreach (var archive in await images)
            await Cluster.OrchAsync("image", "import", archive);
        await ResetAsync();
    }

    /// <summary>Creates the ClusterIssuer dns, which validates only by updates to BIND.</summary>
    public async Task AddDnsIssuerAsync()
    {
        await Cluster.OrchAsync("create", "secret", "generic", "tsig", $"--from-literal=key={_dns?.KeySecret}");
        var solver = $$"""
            dns01: {rfc2136: {nameserver: "{{_dns?.Address}}:53", tsigKeyName: {{BindServer.KeyName}}, tsigAlgorithm: {{BindServer.KeyAlgorithm}}, tsigSecretSecretRef: {name: tsig, key: key} } }
            """;
        await Cluster.ApplyAsync(
            $"{_pebble?.ClusterIssuer}"
                .Replace("{name: pebble}", "{name: dns}", StringComparison.Ordinal)
                .Replace("http01: {ingress: {} }", solver, StringComparison.Ordinal)
        );
    }

    /// <summary>Makes the checkout a fresh clone, which has no <c>.env</c>.</summary>
    public async Task ResetAsync()
    {
        await Shell.RunAsync(
            "sh",
            "-c",
            "rm -rf \"$1\" && cp -r \"$0\" \"$1\" && rm -f \"$1/.env\"",
            RepoRoot.Below("manifests", "shop"),
            Folder
        );
        if (!IsComplete)
            await Shell.RunAsync("cp", "-rT", RepoRoot.Below("tests", "Testing", "Shop"), Folder);
    }

    /// <summary>Fills in the example's <c>.env</c>.</summary>
    public Task WriteDotEnvAsync(string key) =>
        WriteAsync(".env", $"SECRET_KEY={key}\nDB_PASSWORD=only-for-tests\nALLOWED_HOSTS=.deploy.test\n");

    /// <summary>How the application shows a key, at /key and in each line of /runs.</summary>
    public static string Fingerprint(string key) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(key)))[..8];

    public Task WriteAsync(string file, string text) => File.WriteAllTextAsync($"{Folder}/{file}", text);

    public Task SetVersionAsync(string version) => WriteAsync("shop/version.py", $"VERSION = \"{version}\"\n");

    public async Task EditAsync(string file, string old, string text) =>
        await WriteAsync(
            file,
            await File.ReadAllTextAsync($"{Folder}/{file}") is var before
            && before.Contains(old, StringComparison.Ordinal)
                ? before.Replace(old, text, StringComparison.Ordinal)
                : throw new ArgumentException($"{file} does not have {old}")
        );

    /// <summary><c>orch</c> in the checkout.</summary>
    public IReadOnlyList<string> Command(params IReadOnlyList<string> arguments) =>
        [.. WithDns, "env", "-C", Folder, .. Cluster.OrchCommand(arguments)];

    public Task<ShellResult> OrchAsync(params IReadOnlyList<string> arguments) => Shell.TryAsync(Command(arguments));

    /// <summary>A visitor, who trusts only Pebble's root and retries nothing.</summary>
    public HttpClient Client(string host = Host)
    {
        var handler = Cluster.Lan.Outer.Handler(IPAddress.Parse(Cluster.Hosts[0].Address));
        handler.AllowAutoRedirect = false;
        handler.SslOptions.CertificateChainPolicy = new()
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            CustomTrustStore = { _pebble?.Root ?? throw new InvalidOperationException("it has not started") },
            RevocationMode = X509RevocationMode.NoCheck,
        };
        return new(handler) { BaseAddress = new($"https://{host}") };
    }

    public async ValueTask DisposeAsync()
    {
        while (_parts.TryPop(out var part))
            await part.DisposeAsync();
        await (_cluster?.DisposeAsync() ?? ValueTask.CompletedTask);
    }
}
