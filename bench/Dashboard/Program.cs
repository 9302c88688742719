// Times the dashboard's first view in Chromium: one real server, 100 simulated nodes, 250 Deployments of 20 pods.
using System.Text.Json.Nodes;
using Orchestrator.Bench;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

const int NodeCount = 100,
    Namespaces = 10,
    DeploymentsEach = 25,
    Replicas = 20,
    PodCount = Namespaces * DeploymentsEach * Replicas;

if (args is not [var file, var rounds])
{
    Console.Error.WriteLine("usage: FILE ROUNDS");
    return 2;
}

await using var lan = await Lan.MakeAsync(hosts: 1);
var (server, joined) = (lan.Hosts[0], new Joined(lan));
server.Start(["server", "--name", server.Name, "--advertise", server.Address, .. TestCluster.Patient]);
await joined.FollowAsync(server);
var context = Contexts.Parse(await File.ReadAllTextAsync(joined.Config)).ByName.Values.First();
var admin = Credential.FromPem(context.Certificate!, context.Key!, context.Roots!); // a server has written them
var token = JoinToken.Parse((await OrchAsync("token create --role agent -q")).Output.Trim())!; // likewise

using var over = new CancellationTokenSource();
List<Task> nodes = [];
for (var number = 1; number <= NodeCount; number++)
{
    nodes.Add(new SimulatedNode(lan, number).RunAsync(admin, token, over.Token));
    if (number % 10 == 0)
        await CountAsync("get nodes", " Ready ", number);
}

for (var team = 1; team <= Namespaces; team++)
{
    await OrchAsync("apply -f -", Manifest($"team-{team}"));
    await CountAsync("get deployments -A", $" {Replicas}/{Replicas} ", team * DeploymentsEach);
}

Console.WriteLine($"{PodCount} pods are ready on {NodeCount} nodes");
var results = Path.Combine(lan.Directory, "times.json");
await lan.Outer.RunAsync(
    Playwright.Command("bench", lan, $"RESULTS={results}", $"PODS={PodCount}", $"ROUNDS={rounds}")
);
var times = JsonNode.Parse(await File.ReadAllTextAsync(results))!; // the script has written an object
await over.CancelAsync();
await Task.WhenAll(nodes).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
Result.Write(
    [
        new Result("link opened -> overview of 100 nodes and 5,000 pods", Median("open"), "ms", Goal: 1000),
        new Result("orch dashboard started -> the same", Median("launch"), "ms"),
        new Result("overview -> map with 5,000 pods", Median("map"), "ms"),
    ],
    file
);
return 0;

double Median(string name)
{
    var sorted = times[name]!.AsArray().Select(each => (double)each!).Order().ToList(); // one for each round
    return sorted[sorted.Count / 2];
}

async Task<ShellResult> OrchAsync(string line, string? input = null) =>
    (await Shell.TryAsync(input, joined.OrchCommand([server], line.Split(' ')))).Succeeded();

Task CountAsync(string command, string cell, int wanted) =>
    Eventually.SparinglyAsync(
        async () =>
        {
            await Task.WhenAll(nodes.Where(node => node.IsFaulted));
            var lines = (await OrchAsync(command)).Lines;
            return lines.Count(line => line.Contains(cell, StringComparison.Ordinal)) == wanted ? lines : null;
        },
        $"{wanted} times{cell}in `orch {command}`",
        lan.LogTails
    );

static string Manifest(string team) =>
    string.Join(
        "\n---\n",
        Enumerable
            .Range(1, DeploymentsEach)
            .Select(number =>
                $$"""
                    apiVersion: apps/v1
                    kind: Deployment
                    metadata: {name: app-{{number}}, namespace: {{team}} }
                    spec:
                      replicas: {{Replicas}}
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
