using System.Diagnostics;
using System.Globalization;
using System.Text.Json;

namespace Orchestrator.Bench;

/// <summary>kubectl and client-go, with 500 pods and then with 5,000.</summary>
/// <param name="variables">For kubectl, as NAME=VALUE.</param>
sealed class RealClients(Machine machine, params string[] variables)
{
    public const int Repeats = 5;

    const int Few = 500,
        Many = 5000,
        Restarts = 3;

    const string TableType = "application/json;as=Table;v=v1;g=meta.k8s.io";

    public async IAsyncEnumerable<Row> MeasureAsync()
    {
        await machine.CreateNamespaceAsync(ApiLoad.Namespace);
        yield return await WriteAsync("`kubectl create`, the first 500 pods", Few, "1", "create", "--save-config");
        yield return await WriteAsync("`kubectl apply`, 50 changed pods", 50, "2", "apply");
        var version = 2;
        yield return await Row.MedianAsync(Repeats, () =>
            WriteAsync("`kubectl apply`, one changed pod", 1, $"{++version}", "apply")
        );
        yield return await WarmGetAsync(Few);
        await foreach (var row in RestartsAsync(Few))
            yield return row;

        var creates = await ClientGoAsync("client-go creates, 16 clients", "create", Many - Few, ApiLoad.Pod("more-"));
        yield return creates with
        {
            Value = (Many - Few) / creates.Value,
            Unit = "/s",
        };
        yield return await WarmGetAsync(Many);
        yield return await Row.MedianAsync(Repeats, () =>
            new RealClients(machine, "KUBECTL_COMMAND_HEADERS=false").KubectlAsync(
                "the same with whole metadata and no compression",
                Many + 1,
                "get",
                "pods",
                "--disable-compression"
            )
        );
        yield return await Row.MedianAsync(Repeats, TablePagesAsync);
        yield return await Row.MedianAsync(Repeats, () =>
            ClientGoAsync("an informer's first sync, 5,000 pods", "sync", Many)
        );
        yield return new("memory with 5,000 pods, RSS", (await machine.UsageAsync()).Rss, "MiB");
        await foreach (var row in RestartsAsync(Many))
            yield return row;
    }

    /// <summary>From the start of the process to its exit.</summary>
    /// <param name="lines">How many it must print.</param>
    public Task<Row> KubectlAsync(string name, int lines, params string[] arguments) =>
        machine.TimeAsync(name, async () =>
        {
            var result = await machine.RunAsync(
                variables,
                "kubectl",
                [$"--namespace={ApiLoad.Namespace}", .. arguments]
            );
            if (result.Lines.Count != lines)
                throw new InvalidDataException($"{result.Command} printed {result.Lines.Count} lines, not {lines}");
        });

    async Task<Row> WriteAsync(string name, int count, string version, params string[] arguments)
    {
        var file = Path.Combine(machine.Lan.Directory, "pods.json");
        await File.WriteAllLinesAsync(
            file,
            Enumerable.Range(0, count).Select(number => ApiLoad.Pod($"pod-{number}", version))
        );
        return await KubectlAsync(name, count, [.. arguments, "-f", file]);
    }

    async Task<Row> GetAsync(int count, string when) =>
        await KubectlAsync($"`kubectl get pods`, {count:N0}, {when}", count + 1, "get", "pods") with
        {
            AtMost = 1,
        };

    async Task<Row> WarmGetAsync(int count)
    {
        await GetAsync(count, "warm-up");
        return machine.IsPeer ? await PeerCache.VerifyAsync(machine, Repeats, MedianAsync) : await MedianAsync();

        Task<Row> MedianAsync() => Row.MedianAsync(Repeats, () => GetAsync(count, "warm"));
    }

    async IAsyncEnumerable<Row> RestartsAsync(int count)
    {
        for (var restart = 0; restart < Restarts; restart++)
        {
            await machine.RestartServerAsync();
            var watch = Stopwatch.StartNew();
            await machine.AwaitServingAsync();
            var serving = watch.Elapsed.TotalSeconds;
            yield return await GetAsync(count, "just after a restart");
            yield return new($"until a killed server serves again, {count:N0} pods", serving, "s");
        }
    }

    /// <summary>The server's share of a table: the pages are fetched but not decoded.</summary>
    Task<Row> TablePagesAsync() => machine.TimeAsync("a table of 5,000 pods in pages of 500, not decoded", async () =>
        {
            var token = "";
            do
            {
                using var request = new HttpRequestMessage(
                    HttpMethod.Get,
                    $"{ApiLoad.Pods}?limit=500&continue={token}"
                );
                request.Headers.TryAddWithoutValidation("Accept", TableType);
                using var response = await machine.Api.Http.SendAsync(request);
                token = ContinueToken(await response.EnsureSuccessStatusCode().Content.ReadAsByteArrayAsync());
            } while (token is not null);
        });

    static string? ContinueToken(byte[] page)
    {
        var reader = new Utf8JsonReader(page);
        while (reader.Read() && reader.TokenType != JsonTokenType.EndObject) // the list's metadata comes first
        {
            if (reader.TokenType == JsonTokenType.PropertyName && reader.ValueTextEquals("continue") && reader.Read())
                return reader.GetString();
        }

        return null;
    }

    async Task<Row> ClientGoAsync(string name, string verb, int count, params string[] arguments)
    {
        var lines = (
            await machine.RunAsync(
                Machine.DebianProgram("client-go"),
                [verb, ApiLoad.Namespace, $"{count}", .. arguments]
            )
        ).Lines;
        return new(name, double.Parse(lines[0], CultureInfo.InvariantCulture), "s") { Detail = lines[1] };
    }
}
