using System.Text.Json.Nodes;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Bench;

/// <summary>One real server with simulated nodes, for a browser to look at.</summary>
sealed class SimulatedCluster(Lan lan) : IAsyncDisposable
{
    readonly Joined _joined = new(lan);
    readonly CancellationTokenSource _over = new();
    readonly List<Task> _nodes = [];

    LanHost Server => lan.Hosts[0];

    /// <param name="nodes">A multiple of ten.</param>
    public async Task StartAsync(int nodes)
    {
        Server.Start(["server", "--name", Server.Name, "--advertise", Server.Address]);
        await _joined.FollowAsync(Server);
        var context = Contexts.Parse(await File.ReadAllTextAsync(_joined.Config)).ByName.Values.First();
        var admin = Credential.FromPem(context.Certificate!, context.Key!, context.Roots!); // a server has written them
        var token = JoinToken.Parse((await OrchAsync("token create --role agent -q")).Output.Trim())!; // likewise
        for (var number = 1; number <= nodes; number++)
        {
            _nodes.Add(new SimulatedNode(lan, number).RunAsync(admin, token, _over.Token));
            if (number % 10 == 0)
                await CountAsync("get nodes", " Ready ", number);
        }
    }

    /// <summary>Creates a namespace with the Deployments app-1 and up, and waits until they are ready.</summary>
    public async Task DeployAsync(string team, int deployments, int replicas)
    {
        await OrchAsync("apply -f -", Manifest(team, deployments, replicas));
        await CountAsync($"get deployments -n {team}", $" {replicas}/{replicas} ", deployments);
    }

    /// <summary>Runs a Playwright project, and returns the sorted milliseconds of each thing that it timed.</summary>
    public async Task<Dictionary<string, List<double>>> TimeAsync(string project, params string[] variables)
    {
        var results = Path.Combine(lan.Directory, "times.json");
        await lan.Outer.RunAsync(Playwright.Command(project, lan, [$"RESULTS={results}", .. variables]));
        var times = JsonNode.Parse(await File.ReadAllTextAsync(results))!.AsObject(); // the script has written one
        return times.ToDictionary(
            each => each.Key,
            each => each.Value!.AsArray().Select(time => (double)time!).Order().ToList() // a number for each round
        );
    }

    public async ValueTask DisposeAsync()
    {
        await _over.CancelAsync();
        await Task.WhenAll(_nodes).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _over.Dispose();
    }

    async Task<ShellResult> OrchAsync(string line, string? input = null) =>
        (await Shell.TryAsync(input, _joined.OrchCommand([Server], line.Split(' ')))).Succeeded();

    async Task CountAsync(string command, string cell, int wanted) =>
        await Eventually.SparinglyAsync(
            async () =>
            {
                await Task.WhenAll(_nodes.Where(node => node.IsFaulted));
                var lines = (await OrchAsync(command)).Lines;
                return lines.Count(line => line.Contains(cell, StringComparison.Ordinal)) == wanted ? lines : null;
            },
            $"{wanted} times{cell}in `orch {command}`",
            lan.LogTails
        );

    static string Manifest(string team, int deployments, int replicas) =>
        string.Join(
            "\n---\n",
            Enumerable
                .Range(1, deployments)
                .Select(number =>
                    $$"""
                        apiVersion: apps/v1
                        kind: Deployment
                        metadata: {name: app-{{number}}, namespace: {{team}} }
                        spec:
                          replicas: {{replicas}}
                          selector: {matchLabels: {app: app-{{number}} } }
                          template:
                            metadata: {labels: {app: app-{{number}} } }
                            spec:
                              containers:
                                - name: main
                                  image: app:1
                                  env: [{name: LOG_LEVEL, value: info}, {name: DATABASE, value: db.{{team}} }]
                                  ports: [{name: http, containerPort: 8080}]
                                  readinessProbe: {httpGet: {path: /, port: http} }
                                  resources: {requests: {cpu: {{50 + (number % 4 * 60)}}m, memory: 256Mi} }
                        """
                )
                .Prepend($"apiVersion: v1\nkind: Namespace\nmetadata: {{name: {team}}}")
        );
}
