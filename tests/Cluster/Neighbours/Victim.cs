using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster.Neighbours;

/// <summary>A site that commits a row to PostgreSQL for each request, within its requests, and its steady visitors.</summary>
sealed class Victim(TestCluster cluster) : IAsyncDisposable
{
    const string Site = "victim";

    static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200),
        RequestTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Finishes the requests in flight before it exits.</summary>
    const string Script = """
        busybox mkdir -p /tmp/cgi-bin
        busybox cat >/tmp/cgi-bin/index.cgi <<'CGI'
        #!/bin/sh
        export PGPASSWORD=change-me
        if out=$(psql -h postgres -U postgres -Atc "insert into visits default values" 2>&1); then s="200 OK"; else s="500 Error"; fi
        echo "HTTP/1.0 $s"; echo; echo "$out"
        CGI
        busybox chmod +x /tmp/cgi-bin/index.cgi
        trap 'while busybox pidof index.cgi psql; do busybox sleep 0.1; done; exit' TERM
        busybox httpd -f -p 8080 -h /tmp & wait
        """;

    readonly CancellationTokenSource _over = new();
    readonly ConcurrentQueue<(double Seconds, string? Failure)> _requests = [];
    Task _visiting = Task.CompletedTask;

    public async Task StartAsync()
    {
        await cluster.OrchAsync("image", "import", await TestImage.Postgres.ArchiveAsync());
        await cluster.OrchAsync("apply", "-f", RepoRoot.Below("manifests", "postgres.yaml"));
        await PodView.ReadyAsync(cluster, "postgres", 1);
        await cluster.OrchAsync("exec", "postgres-0", "--", "psql", "-c", "create table visits (id serial)");
        await cluster.ApplyAsync(
            Manifests.Deployment(
                Site,
                replicas: 2,
                Script,
                "image: postgres:15, resources: {requests: {cpu: 200m, memory: 48Mi}}, "
                    + "readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 1}",
                graceSeconds: 30
            ) + Manifests.Route(Site)
        );
        await PodView.ReadyAsync(cluster, Site, 2);
        foreach (var host in cluster.Hosts)
            await cluster.HoldsAsync(
                async () => await cluster.StatusOfPageAsync(host, $"{Site}.example") == "200",
                "the site"
            );
        _visiting = Task.WhenAll(cluster.Hosts.Select(VisitAsync));
    }

    /// <summary>The requests that have ended since the last call.</summary>
    public List<(double Seconds, string? Failure)> TakeRequests()
    {
        List<(double, string?)> taken = [];
        while (_requests.TryDequeue(out var request))
            taken.Add(request);
        return taken;
    }

    /// <returns>Its seconds, or those of its timeout.</returns>
    public async Task<double> DeployAsync(int timeoutSeconds)
    {
        var clock = Stopwatch.StartNew();
        await cluster.OrchAsync("rollout", "restart", $"deployment/{Site}");
        var status = await cluster.TryOrchAsync(
            "rollout",
            "status",
            $"deployment/{Site}",
            "--timeout",
            $"{timeoutSeconds}"
        );
        return status.ExitCode == 0 ? clock.Elapsed.TotalSeconds : timeoutSeconds;
    }

    /// <summary>Changes with each restart and eviction of one of its pods, and with each election.</summary>
    public async Task<(string Database, int Restarts, int Evictions, int Elections)> HarmAsync()
    {
        var pods = await PodView.AllAsync(cluster);
        var log = cluster.Hosts.SelectMany(host => host.LogText().Split('\n')).ToList();
        return (
            string.Concat(pods.Where(pod => pod.App == "postgres").Select(pod => $"{pod.Uid} {pod.Restarts}")),
            pods.Where(pod => pod.App == Site).Sum(pod => pod.Restarts),
            log.Count(line => Has(line, "pod default/") && Has(line, "is evicted")),
            log.Count(line => Has(line, "This server is the leader"))
        );

        static bool Has(string line, string text) => line.Contains(text, StringComparison.Ordinal);
    }

    public async ValueTask DisposeAsync()
    {
        await _over.CancelAsync();
        await _visiting;
        _over.Dispose();
    }

    // A request starts whether or not the last one has ended. Half of them open a connection.
    async Task VisitAsync(LanHost host)
    {
        using HttpClient client = new(cluster.Lan.Outer.Handler(IPAddress.Parse(host.Address)))
        {
            Timeout = RequestTimeout,
        };
        using PeriodicTimer pace = new(Interval * cluster.Hosts.Count);
        List<Task> pending = [];
        for (var turn = 0; !_over.IsCancellationRequested && await pace.WaitForNextTickAsync(); turn++)
        {
            pending.RemoveAll(each => each.IsCompleted);
            pending.Add(RequestAsync(closes: turn % 2 == 0));
        }

        await Task.WhenAll(pending);

        async Task RequestAsync(bool closes)
        {
            var (clock, failure) = (Stopwatch.StartNew(), (string?)null);
            try
            {
                using HttpRequestMessage request = new(HttpMethod.Get, $"http://{Site}.example/");
                request.Headers.ConnectionClose = closes;
                using var response = await client.SendAsync(request);
                if (!response.IsSuccessStatusCode)
                    failure = $"{(int)response.StatusCode} {await response.Content.ReadAsStringAsync()}".Trim();
            }
            catch (Exception lost) when (lost is HttpRequestException or OperationCanceledException)
            {
                failure = lost.GetBaseException().Message;
            }

            _requests.Enqueue((clock.Elapsed.TotalSeconds, failure));
        }
    }
}
