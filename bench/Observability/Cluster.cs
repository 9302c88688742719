using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Observability;

/// <summary>One server, and one agent that runs all pods.</summary>
sealed class Cluster(Lan lan)
{
    public const string AgentName = "s2";

    readonly Joined _joined = new(lan);

    public LanHost Server => lan.Hosts[0];

    public LanHost Agent => lan.Hosts[1];

    /// <summary>The directory that has log-history.</summary>
    public string LogParent => $"{Agent.DataDirectory}/agent";

    /// <param name="seed">The directory with the past; null turns the feature off.</param>
    public async Task StartAsync(string? seed, IReadOnlyList<Workload> workloads)
    {
        if (seed is not null)
        {
            await Shell.RunAsync("mkdir", "-m", "700", Server.DataDirectory, Agent.DataDirectory, LogParent);
            await Shell.RunAsync("cp", "-a", $"{seed}/telemetry", Server.DataDirectory);
            await Shell.RunAsync("cp", "-a", $"{seed}/log-history", LogParent);
        }

        string[] noLogs = seed is null ? ["--log-retention-days", "0"] : [],
            noMetrics = seed is null ? ["--metrics-retention-days", "0"] : [];
        Server.Start(["server", .. Identity(Server), .. noMetrics]);
        await _joined.FollowAsync(Server);
        var token = (await OrchAsync("token create --role agent -q")).Output.Trim();
        Agent.Start(["agent", .. Identity(Agent), "--join", Server.Address, "--token", token, .. noLogs]);
        await CountAsync("get nodes", " Ready ", 1);
        await Shell.RunAsync(Orch("image", "import", await TestImage.Hello.ArchiveAsync()));
        foreach (var ns in workloads.Select(each => each.Namespace).Distinct())
            await OrchAsync($"create namespace {ns}");
        var manifest = string.Join("\n---\n", workloads.Select(each => each.Manifest));
        (await Shell.TryAsync(manifest, Orch("apply", "-f", "-"))).Succeeded();
        await CountAsync("get deployments -A", " 1/1 ", workloads.Count);
    }

    public IReadOnlyList<string> Orch(params IReadOnlyList<string> arguments) =>
        _joined.OrchCommand([Server], arguments);

    public Task<ShellResult> OrchAsync(string line) => Shell.RunAsync(Orch(line.Split(' ')));

    static string[] Identity(LanHost host) => ["--name", host.Name, "--advertise", host.Address];

    Task<ShellResult> CountAsync(string command, string cell, int wanted) =>
        Eventually.SparinglyAsync(
            async () =>
                await OrchAsync(command) is var listed
                && listed.Lines.Count(line => line.Contains(cell, StringComparison.Ordinal)) == wanted
                    ? listed
                    : null,
            $"{wanted} times{cell}in `orch {command}`",
            lan.LogTails
        );
}
