using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>The ingress and the DNS server outlive the daemon, until they are told to stop.</summary>
public sealed class EdgeTests
{
    [Fact]
    public async Task No_request_or_DNS_query_fails_through_restarts_and_an_upgrade_and_Ctrl_C_and_reset_leave_no_listener()
    {
        var installed = Directory.CreateTempSubdirectory("orchd-installed-").FullName;
        try
        {
            await Shell.RunAsync("cp", "-a", $"{Path.GetDirectoryName(Programs.Orchd)}/.", installed);
            await using var cluster = await TestCluster.StartAsync($"{installed}/orchd", hosts: 1, []);
            await RestartsFailNothingAsync(cluster, installed);
            await StopsLeaveNoListenerAsync(cluster);
        }
        finally
        {
            await Shell.RunAsync("rm", "-rf", installed);
        }
    }

    static async Task RestartsFailNothingAsync(TestCluster cluster, string installed)
    {
        var host = cluster.Hosts[0];
        await cluster.ApplyAsync(Given.Site("site", replicas: 1));
        var pod = Assert.Single(await PodView.ReadyAsync(cluster, "site", 1));
        await cluster.HoldsAsync(
            async () => await cluster.StatusOfPageAsync(host, "site.example") == "200",
            "the page"
        );
        var first = Assert.Single(EdgeProcesses(host));
        await using Traffic traffic = new(cluster, IPEndPoint.Parse($"{pod.Ip![..pod.Ip!.LastIndexOf('.')]}.1:53"));

        foreach (var signal in (int[])[RunningProgram.Terminate, RunningProgram.Kill])
        {
            await host.StopAsync(signal);
            await traffic.ContinuesAsync();
            await StartAsync(cluster);
            await traffic.ContinuesAsync();
            Assert.Equal([first], EdgeProcesses(host));
        }

        // An upgrade takes the program's files away from under the edge process, before it has used all of them.
        Assert.Equal(0, await host.StopAsync());
        Directory.Delete(installed, recursive: true);
        Assert.Equal(
            "501",
            (
                await host.CurlAsync(
                    "-o",
                    "/dev/null",
                    "-w",
                    "%{http_code}",
                    "-X",
                    "PUT",
                    "-d",
                    "body",
                    "-H",
                    "Host: site.example",
                    $"http://{host.Address}/"
                )
            ).Output
        ); // the pod's response
        host.Orchd = null;
        await StartAsync(cluster);
        await Eventually.HoldsAsync(
            () => EdgeProcesses(host) is [var only] && only != first,
            "the old edge process to exit",
            host.LogTail
        );
        await traffic.ContinuesAsync();
        Assert.Empty(traffic.Failures);

        Assert.Contains("Routes of revision", host.LogText(), StringComparison.Ordinal);
        Assert.Contains("DNS server listening on", host.LogText(), StringComparison.Ordinal);
        // The first scrape compiles the exporter in both processes, and orchd leaves out an edge process that is late.
        IReadOnlyList<string> metrics = [];
        await cluster.HoldsAsync(
            async () =>
                (metrics = (await host.CurlAsync("-f", "http://127.0.0.1:6443/metrics")).Lines).Any(line =>
                    line.StartsWith("http_server_request_duration_seconds_count{", StringComparison.Ordinal)
                    && line.Contains("process=\"edge\"", StringComparison.Ordinal)
                ),
            "the metrics of the edge process"
        );
        Assert.Single(metrics, line =>
            line.StartsWith("# TYPE http_server_request_duration_seconds ", StringComparison.Ordinal)
        );
    }

    static async Task StopsLeaveNoListenerAsync(TestCluster cluster)
    {
        var host = cluster.Hosts[0];
        var killed = Assert.Single(EdgeProcesses(host));
        Signals.Send(killed, RunningProgram.Kill);
        await cluster.HoldsAsync(
            async () =>
                EdgeProcesses(host) is [var only]
                && only != killed
                && await cluster.StatusOfPageAsync(host, "site.example") == "200",
            "the restart of the edge process"
        );

        Assert.Equal(0, await host.StopAsync(RunningProgram.Interrupt));
        Assert.Empty(await ListenersAsync(host));

        cluster.Start(host);
        await Eventually.HoldsAsync(
            () => File.Exists($"{host.DataDirectory}/edge.sock"),
            "a new edge process",
            host.LogTail
        );
        await host.KillAsync();
        Assert.Equal(4, (await ListenersAsync(host)).Count); // HTTP, TLS, and DNS over UDP and TCP
        (await host.ResetAsync()).Succeeded();
        Assert.Empty(await ListenersAsync(host));
    }

    /// <summary>Waits until the agent and the ingress follow the new control plane, which could still take their routes away.</summary>
    static Task StartAsync(TestCluster cluster)
    {
        var host = cluster.Hosts[0];
        var logged = host.LogText().Length;
        cluster.Start(host);
        return Eventually.HoldsAsync(
            () =>
                host.LogText()[logged..] is var log
                && log.Contains("has opened session", StringComparison.Ordinal)
                && log.Contains("subscribed to routes", StringComparison.Ordinal),
            "orchd to be back",
            host.LogTail
        );
    }

    static List<int> EdgeProcesses(LanHost host) =>
        [.. Leftovers.ProcessesNaming(host.RunDirectory).Intersect(Leftovers.ProcessesNaming("orchd-proxy\0edge\0"))];

    static async Task<IReadOnlyList<string>> ListenersAsync(LanHost host) =>
        (await host.Namespace.RunAsync("ss", "-Hltun")).Lines;

    /// <summary>Clients that never retry: HTTP to an address or the first host, on new and kept connections, DNS to the last over UDP and TCP.</summary>
    internal sealed class Traffic : IAsyncDisposable
    {
        static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(20),
            Timeout = TimeSpan.FromSeconds(20);

        // RFC 1035, section 4.1: one question for an A record.
        static readonly byte[] Query =
        [
            0x12,
            0x34,
            1,
            0,
            0,
            1,
            0,
            0,
            0,
            0,
            0,
            0,
            .. "site.default.svc.cluster.local"
                .Split('.')
                .SelectMany(label => Encoding.ASCII.GetBytes($"{(char)label.Length}{label}")),
            0,
            0,
            1,
            0,
            1,
        ];

        readonly CancellationTokenSource _end = new();
        readonly ConcurrentDictionary<string, int> _completed = new();
        readonly Task[] _clients;
        readonly TestCluster _cluster;
        readonly string _address;
        Socket? _kept;

        public Traffic(TestCluster cluster, IPEndPoint? dns, string? address = null)
        {
            (_cluster, _address) = (cluster, address ?? cluster.Hosts[0].Address);
            _clients =
            [
                RepeatAsync("HTTP", GetOnNewConnectionAsync),
                RepeatAsync("HTTP keep-alive", GetOnKeptConnectionAsync),
                .. dns is null
                    ? (Task[])[]
                    :
                    [
                        RepeatAsync("DNS over UDP", cancel => ResolveAsync(dns, SocketType.Dgram, cancel)),
                        RepeatAsync("DNS over TCP", cancel => ResolveAsync(dns, SocketType.Stream, cancel)),
                    ],
            ];
        }

        public ConcurrentQueue<string> Failures { get; } = new();

        /// <summary>Waits until every client has made ten more attempts.</summary>
        public Task ContinuesAsync()
        {
            var before = _completed.ToArray();
            return Eventually.HoldsAsync(
                () => before.All(client => _completed[client.Key] >= client.Value + 10),
                "more traffic",
                () => string.Join('\n', Failures)
            );
        }

        public async ValueTask DisposeAsync()
        {
            await _end.CancelAsync();
            await Task.WhenAll(_clients);
            Figures.Note("requests and DNS queries through restarts of orchd", _completed.Values.Sum());
            _kept?.Dispose();
            _end.Dispose();
        }

        async Task RepeatAsync(string client, Func<CancellationToken, Task> attempt)
        {
            using PeriodicTimer pace = new(Pace);
            for (
                _completed[client] = 0;
                await pace.WaitForNextTickAsync() && !_end.IsCancellationRequested;
                _completed[client]++
            )
            {
                using CancellationTokenSource limit = new(Timeout);
                try
                {
                    await attempt(limit.Token);
                }
                catch (Exception failure)
                {
                    Failures.Enqueue($"{DateTime.Now:HH:mm:ss.fff} {client}: {failure.Message}");
                }
            }
        }

        Task<Socket> ConnectToIngressAsync(CancellationToken cancel) =>
            _cluster.Lan.Outer.ConnectAsync(IPEndPoint.Parse($"{_address}:80"), cancel);

        async Task GetOnNewConnectionAsync(CancellationToken cancel)
        {
            using var socket = await ConnectToIngressAsync(cancel);
            await GetAsync(socket, cancel);
        }

        async Task GetOnKeptConnectionAsync(CancellationToken cancel)
        {
            var socket = _kept ?? await ConnectToIngressAsync(cancel);
            _kept = null;
            if (await GetAsync(socket, cancel))
                _kept = socket;
            else
                socket.Dispose();
        }

        /// <summary>Not HttpClient, which repeats a request whose connection was closed under it.</summary>
        /// <returns>Whether the connection may be used again.</returns>
        static async Task<bool> GetAsync(Socket socket, CancellationToken cancel)
        {
            await socket.SendAsync("HEAD / HTTP/1.1\r\nHost: site.example\r\n\r\n"u8.ToArray(), cancel);
            using StreamReader reader = new(new NetworkStream(socket));
            Assert.Equal("HTTP/1.1 200 OK", await reader.ReadLineAsync(cancel));
            var staysOpen = true;
            while (await reader.ReadLineAsync(cancel) is { Length: > 0 } header)
                staysOpen &= header != "Connection: close";
            return staysOpen;
        }

        async Task ResolveAsync(IPEndPoint server, SocketType type, CancellationToken cancel)
        {
            using var socket = await _cluster.Hosts[^1].Namespace.ConnectAsync(server, type, cancel);
            byte[] prefix = type == SocketType.Stream ? [0, (byte)Query.Length] : [];
            await socket.SendAsync((byte[])[.. prefix, .. Query], cancel);
            var buffer = new byte[512];
            var response = buffer[prefix.Length..await socket.ReceiveAsync(buffer, cancel)];
            Assert.Equal((0, 1), (response[3] & 0xf, (int)response[7])); // no error, one answer
            Assert.Equal([10, 96], response[^4..^2]); // a service's address
        }
    }
}
