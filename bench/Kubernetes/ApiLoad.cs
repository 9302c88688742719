using System.Diagnostics;
using Orchestrator.Testing.Kubernetes;

namespace Orchestrator.Bench;

/// <summary>Loads an API server in JSON, as kubectl and Helm send it. A scheduling gate keeps the pods away from the node.</summary>
sealed class ApiLoad(Machine machine, int clients, int count)
{
    public const string Namespace = "load";
    public const string Pods = $"/api/v1/namespaces/{Namespace}/pods";
    public const string ApplyQuery = "?fieldManager=bench&force=true";
    public const int Clients = 16;

    const int Watchers = 1000,
        WatchedChanges = 100;

    ApiClient Api => machine.Api;

    public static string Pod(string name, string version = "1", string placement = Gated) =>
        $$"""
            {
              "apiVersion": "v1", "kind": "Pod",
              "metadata": {"name": "{{name}}", "labels": {"app": "shop", "version": "{{version}}"} },
              "spec": {
                {{placement}}
                "containers": [{
                  "name": "web", "image": "hello:1",
                  "env": [{"name": "LOG_LEVEL", "value": "info"}, {"name": "DATABASE", "value": "db.shop"}],
                  "ports": [{"name": "http", "containerPort": 8080}],
                  "readinessProbe": {"httpGet": {"path": "/", "port": "http"} },
                  "resources": {"requests": {"cpu": "50m", "memory": "64Mi"} }
                }]
              }
            }
            """;

    const string Gated = """ "schedulingGates": [{"name": "example.com/hold"}], """;

    /// <returns>Calls a second.</returns>
    public static async Task<double> RateAsync(int count, Func<int, Task> call, int clients = Clients)
    {
        var watch = Stopwatch.StartNew();
        var options = new ParallelOptions { MaxDegreeOfParallelism = clients };
        await Parallel.ForAsync(0, count, options, async (number, _) => await call(number));
        return count / watch.Elapsed.TotalSeconds;
    }

    /// <summary>The first writes after the start, with no warm-up.</summary>
    public static async IAsyncEnumerable<Row> WritesAsync(Machine machine, int clients, int count)
    {
        const double Goal = 1.5;
        const string Patch = """{"metadata": {"labels": {"version": "2"}}}""";
        await machine.CreateNamespaceAsync(Namespace);
        var load = new ApiLoad(machine, clients, count);
        Row[] rows =
        [
            await load.MeasureAsync("creates", "POST", ApiClient.Json, number => (Pods, Pod($"pod-{number}"))),
            await load.MeasureAsync("patches", "PATCH", ApiClient.StrategicPatch, number =>
                ($"{Pods}/pod-{number}", Patch)
            ),
            await load.MeasureAsync("server-side applies", "PATCH", ApiClient.ApplyPatch, number =>
                ($"{Pods}/pod-{number}{ApplyQuery}", Pod($"pod-{number}", version: "3"))
            ),
        ];
        foreach (var row in rows)
            yield return row with
            {
                AtLeast = Goal,
            };
    }

    public async Task<Row> MeasureAsync(
        string name,
        string method,
        string type,
        Func<int, (string Path, string Body)> request
    )
    {
        var (allocated, before) = (await machine.AllocatedAsync(), await machine.UsageAsync());
        var rate = await RateAsync(count, WriteAsync, clients);
        var cpu = (await machine.UsageAsync()).CpuSeconds - before.CpuSeconds;
        allocated = await machine.AllocatedAsync() - allocated;
        var servers = machine.Servers.Count > 1 ? ", three servers" : "";
        return new($"{name}, {clients} {(clients == 1 ? "client" : "clients")}{servers}", rate, "/s")
        {
            Detail =
                $"server CPU {cpu * 1000 / count:0.00} ms each"
                + (machine.IsPeer ? "" : $", {allocated / count:0} KiB allocated"),
        };

        Task WriteAsync(int number)
        {
            var (path, body) = request(number);
            return SendAsync(machine.Servers[number % machine.Servers.Count], method, path, body, type);
        }
    }

    /// <returns>Events a second, until every watcher of the collection has every change of one object.</returns>
    public async Task<double> WatchesAsync(string collection, string name)
    {
        var list = await Api.GetAsync($"{collection}?limit=1");
        var path = $"{collection}?watch=true&resourceVersion={list["metadata"]?["resourceVersion"]}";
        var streams = new Stream[Watchers];
        await RateAsync(Watchers, async number => streams[number] = await Api.Http.GetStreamAsync(path));
        var watch = Stopwatch.StartNew();
        var received = Task.WhenAll(streams.Select(ReadEventsAsync));
        for (var change = 0; change < WatchedChanges; change++)
        {
            var patch = $$"""{"metadata": {"labels": {"change": "{{change}}"} } }""";
            await SendAsync(Api, "PATCH", $"{collection}/{name}", patch, ApiClient.MergePatch);
        }

        await received.WaitAsync(TimeSpan.FromMinutes(3));
        return Watchers * WatchedChanges / watch.Elapsed.TotalSeconds;
    }

    static async Task ReadEventsAsync(Stream stream)
    {
        await using var _ = stream;
        var buffer = new byte[16 << 10];
        for (var events = 0; events < WatchedChanges; )
        {
            var read = await stream.ReadAsync(buffer);
            if (read == 0)
                throw new IOException($"a watch has ended after {events} events");
            events += buffer.AsSpan(0, read).Count((byte)'\n');
        }
    }

    static async Task SendAsync(ApiClient server, string method, string path, string body, string type)
    {
        var response = await server.SendAsync(method, path, body, type);
        if (response.Code >= 300)
            throw new HttpRequestException($"{method} {path}: {response.Code} {response.Text}");
    }
}
