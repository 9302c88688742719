using System.Diagnostics;
using System.Globalization;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;
using Orchestrator.Testing.Kubernetes;

namespace Orchestrator.Bench;

/// <summary>A cluster of one machine or of three servers, ours or Kubernetes, with the demo's image. Clients know only its kubeconfig.</summary>
/// <param name="servers">A client of each.</param>
sealed class Machine(Lan lan, string kubeconfig, ApiClient[] servers, IAsyncDisposable owner) : IAsyncDisposable
{
    public Lan Lan => lan;

    public ApiClient Api => servers[0];

    public IReadOnlyList<ApiClient> Servers => servers;

    public bool IsPeer => owner is PeerCluster;

    /// <summary>One that eng/trixie.sh provides.</summary>
    public static string DebianProgram(string name) => RepoRoot.Below("artifacts", "trixie", "usr", "bin", name);

    public static async Task<Machine> StartOursAsync(int servers = 1)
    {
        var cluster = await TestCluster.StartAsync(hosts: servers);
        return await ConnectAsync(cluster.Lan, cluster, () => cluster.KubeconfigAsync(), servers);
    }

    /// <param name="runtime">The OCI runtime below containerd.</param>
    public static async Task<Machine> StartPeerAsync(string runtime = "runc", int servers = 1)
    {
        var peer = await PeerCluster.StartAsync(
            nodes: servers,
            runtime,
            [await TestImage.Hello.ArchiveAsync()],
            $"ETCD={DebianProgram("etcd")}",
            $"THREE_SERVERS={(servers > 1 ? "yes" : "")}"
        );
        return await ConnectAsync(peer.Lan, peer, peer.KubeconfigAsync, servers);
    }

    public static async Task<Machine> ConnectAsync(
        Lan lan,
        IAsyncDisposable owner,
        Func<Task<string>> kubeconfig,
        int servers = 1
    )
    {
        try
        {
            var path = await kubeconfig();
            var clients = await Task.WhenAll(lan.Hosts.Take(servers).Select(host => ClientAsync(lan, path, host)));
            return new Machine(lan, path, [.. clients.Select(each => new ApiClient(each))], owner);
        }
        catch
        {
            await owner.DisposeAsync();
            throw;
        }
    }

    /// <summary>Runs kubectl, helm or the program at a path against the cluster.</summary>
    public Task<ShellResult> RunAsync(string program, params IReadOnlyList<string> arguments) =>
        RunAsync([], program, arguments);

    public Task<ShellResult> RunAsync(string[] variables, string program, IReadOnlyList<string> arguments) =>
        lan.Outer.RunAsync([
            "env",
            .. variables,
            $"HOME={lan.Directory}",
            $"KUBECONFIG={kubeconfig}",
            Path.IsPathRooted(program) ? program : CondaPrograms.PathOf(program),
            .. arguments,
        ]);

    public Task<Usage> UsageAsync() => Usage.OfAsync(lan.Hosts[0]);

    /// <summary>By our first server since its start, in KiB; 0 for Kubernetes.</summary>
    public async Task<double> AllocatedAsync() =>
        IsPeer
            ? 0
            : (await lan.Hosts[0].CurlAsync("-f", "http://127.0.0.1:6443/metrics"))
                .Lines.Where(line => line.StartsWith("dotnet_gc_heap_total_allocated", StringComparison.Ordinal))
                .Sum(line => double.Parse(line.Split("} ")[^1].Split(' ')[0], CultureInfo.InvariantCulture) / 1024);

    public async Task<Row> TimeAsync(string name, Func<Task> action)
    {
        var before = await UsageAsync();
        var watch = Stopwatch.StartNew();
        await action();
        return new(name, watch.Elapsed.TotalSeconds, "s")
        {
            Detail = $"server CPU {(await UsageAsync()).CpuSeconds - before.CpuSeconds:0.00} s",
        };
    }

    /// <summary>Kills and starts orchd, or kube-apiserver alone, whose etcd and controllers stay up.</summary>
    public async Task RestartServerAsync()
    {
        var host = lan.Hosts[0];
        if (owner is TestCluster ours)
        {
            await host.KillAsync();
            ours.Start(host);
            return;
        }

        var process = await Usage.ProcessIdAsync(host, "kube-apiserver");
        Signals.Send(process, RunningProgram.Kill); // run.sh starts it again
        await Eventually.HoldsAsync(() => !Directory.Exists($"/proc/{process}"), "kube-apiserver to exit");
    }

    /// <summary>Until the server reports ready and serves a consistent read.</summary>
    public Task AwaitServingAsync()
    {
        return Eventually.HoldsAsync(
            async () => await ServesAsync("/readyz") && await ServesAsync("/api/v1/namespaces/default"),
            "the server to be ready",
            lan.LogTails
        );

        async Task<bool> ServesAsync(string path)
        {
            try
            {
                return (await Api.SendAsync("GET", path)).Code == 200;
            }
            catch (HttpRequestException)
            {
                return false; // not listening yet
            }
        }
    }

    /// <summary>Creates a namespace, and waits for the service account that Kubernetes demands of its pods.</summary>
    public async Task CreateNamespaceAsync(string name)
    {
        await Api.CreateNamespaceAsync(name);
        await Eventually.HoldsAsync(
            async () => (await Api.SendAsync("GET", $"/api/v1/namespaces/{name}/serviceaccounts/default")).Code == 200,
            $"the service account of {name}"
        );
    }

    /// <summary>Polls a Deployment until that many pods exist and are ready.</summary>
    public async Task AwaitReplicasAsync(string path, int count)
    {
        for (var waited = Stopwatch.StartNew(); waited.Elapsed < TimeSpan.FromMinutes(5); await Task.Delay(50))
        {
            var status = (await Api.GetAsync(path))["status"];
            if (((int?)status?["readyReplicas"] ?? 0) == count && ((int?)status?["replicas"] ?? 0) == count)
                return;
        }

        throw new TimeoutException($"{path} does not have {count} ready replicas\n{lan.LogTails()}");
    }

    public async ValueTask DisposeAsync()
    {
        Array.ForEach(servers, each => each.Dispose());
        await owner.DisposeAsync();
    }

    static async Task<HttpClient> ClientAsync(Lan lan, string kubeconfig, LanHost server)
    {
        var view = await Shell.RunAsync(
            CondaPrograms.PathOf("kubectl"),
            $"--kubeconfig={kubeconfig}",
            "config",
            "view",
            "--raw",
            "--flatten",
            "--output=json"
        );
        var config = JsonNode.Parse(view.Output)!; // kubectl has printed a kubeconfig, with a cluster and a user
        var (cluster, user) = (config["clusters"]![0]!["cluster"]!, config["users"]![0]!["user"]!);
        var handler = lan.Outer.Handler();
        handler.EnableMultipleHttp2Connections = true;
        handler.InitialHttp2StreamWindowSize = 4 << 20; // as client-go
        handler.PooledConnectionIdleTimeout = TimeSpan.FromMinutes(5);
        handler.SslOptions.CertificateChainPolicy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        handler.SslOptions.CertificateChainPolicy.CustomTrustStore.ImportFromPem(
            Pem(cluster["certificate-authority-data"])
        );
        if (user["client-key-data"] is { } key)
        {
            var certificate = X509Certificate2.CreateFromPem(Pem(user["client-certificate-data"]), Pem(key));
            handler.SslOptions.ClientCertificates = [certificate];
        }

        var http = new HttpClient(new Http2(handler))
        {
            BaseAddress = new UriBuilder((string)cluster["server"]!) { Host = server.Address }.Uri,
        };
        if ((string?)user["token"] is { } token)
            http.DefaultRequestHeaders.Authorization = new("Bearer", token);
        return http;

        static string Pem(JsonNode? data) => Encoding.ASCII.GetString(Convert.FromBase64String((string?)data ?? ""));
    }

    /// <summary>As client-go does.</summary>
    sealed class Http2(HttpMessageHandler inner) : DelegatingHandler(inner)
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken token)
        {
            request.Version = System.Net.HttpVersion.Version20;
            return base.SendAsync(request, token);
        }
    }
}
