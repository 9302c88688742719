using System.Diagnostics;
using Orchestrator.Testing.Kubernetes;

namespace Orchestrator.Bench;

/// <summary>Loads an API server through REST, in JSON. A scheduling gate keeps the pods away from the node.</summary>
sealed class ApiLoad(Machine machine)
{
    public const string Namespace = "load";

    const int PodCount = 10_000,
        Watchers = 1000,
        Clients = 16,
        Changes = 3000,
        WatchedChanges = 200,
        Lists = 5;

    const string Pods = $"/api/v1/namespaces/{Namespace}/pods";
    const string ConfigMaps = $"/api/v1/namespaces/{Namespace}/configmaps";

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
    public static async Task<double> RateAsync(int count, Func<int, Task> call)
    {
        var watch = Stopwatch.StartNew();
        var options = new ParallelOptions { MaxDegreeOfParallelism = Clients };
        await Parallel.ForAsync(0, count, options, async (number, _) => await call(number));
        return count / watch.Elapsed.TotalSeconds;
    }

    /// <param name="half">0 or 1. During the first, our runtime is still compiling.</param>
    public Task<double> CreatesAsync(int half) =>
        RateAsync(PodCount / 2, number =>
            SendAsync("POST", Pods, Pod($"pod-{(half * PodCount / 2) + number}"), ApiClient.Json)
        );

    public Task<double> PatchesAsync() =>
        RateAsync(Changes, number =>
            SendAsync(
                "PATCH",
                $"{Pods}/pod-{number}",
                """{"metadata": {"labels": {"version": "2"}}}""",
                ApiClient.StrategicPatch
            )
        );

    public Task<double> AppliesAsync() =>
        RateAsync(Changes, number =>
            SendAsync(
                "PATCH",
                $"{Pods}/pod-{number}?fieldManager=bench&force=true",
                Pod($"pod-{number}", version: "3"),
                ApiClient.ApplyPatch
            )
        );

    /// <returns>The median, in seconds.</returns>
    public async Task<double> ListAsync(string query)
    {
        List<double> times = [];
        for (var round = 0; round < Lists; round++)
        {
            var watch = Stopwatch.StartNew();
            await using var body = await Api.Http.GetStreamAsync(Pods + query);
            await body.CopyToAsync(Stream.Null);
            times.Add(watch.Elapsed.TotalSeconds);
        }

        return times.Order().ElementAt(Lists / 2);
    }

    /// <returns>Events a second, until every watcher has every change of one ConfigMap.</returns>
    public async Task<double> WatchesAsync()
    {
        var created = await Api.PostAsync(ConfigMaps, """{"metadata": {"name": "watched"}}""");
        var path = $"{ConfigMaps}?watch=true&resourceVersion={created["metadata"]?["resourceVersion"]}";
        var streams = new Stream[Watchers];
        await RateAsync(Watchers, async number => streams[number] = await Api.Http.GetStreamAsync(path));
        var watch = Stopwatch.StartNew();
        var received = Task.WhenAll(streams.Select(ReadEventsAsync));
        var padding = new string('x', 500);
        for (var change = 0; change < WatchedChanges; change++)
        {
            var patch = $$"""{"data": {"change": "{{change}} {{padding}}"} }""";
            await SendAsync("PATCH", $"{ConfigMaps}/watched", patch, ApiClient.MergePatch);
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

    async Task SendAsync(string method, string path, string body, string type)
    {
        var response = await Api.SendAsync(method, path, body, type);
        if (response.Code >= 300)
            throw new HttpRequestException($"{method} {path}: {response.Code} {response.Text}");
    }
}
