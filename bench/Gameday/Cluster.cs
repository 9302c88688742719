using System.Text.Json.Nodes;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Gameday;

/// <summary>Three servers and an agent with default settings, and the programs that people run against them.</summary>
sealed class Cluster(Lan lan)
{
    public const int Size = 4;

    readonly Joined _joined = new(lan);

    public Lan Lan => lan;

    public IReadOnlyList<Machine> Machines { get; } =
    [.. lan.Hosts.Select(host => new Machine(lan, host, isServer: host.Number < Size))];

    public IReadOnlyList<LanHost> Servers => [.. Machines.Where(each => each.IsServer).Select(each => each.Host)];

    public async Task StartAsync(string orchd)
    {
        foreach (var machine in Machines)
        {
            machine.Host.Orchd = orchd;
            await machine.FormatAsync();
        }

        Machines[0].Start();
        await _joined.FollowAsync(Servers[0]);
        foreach (var machine in Machines.Skip(1))
        {
            var token = await OrchAsync($"token create -q --role {(machine.IsServer ? "server" : "agent")}");
            machine.JoinOptions = ["--join", Servers[0].Address, "--token", token.Output.Trim()];
            machine.Start();
        }

        await AwaitMachinesAsync();
    }

    /// <param name="words">Separated by spaces.</param>
    /// <param name="more">Arguments that may contain spaces.</param>
    public Task<ShellResult> TryOrchAsync(string words, params string[] more) =>
        Shell.TryAsync(_joined.OrchCommand(Servers, [.. words.Split(' '), .. more]));

    public async Task<ShellResult> OrchAsync(string words, params string[] more) =>
        (await TryOrchAsync(words, more)).Succeeded();

    public async Task<List<JsonNode>> ListAsync(string words) =>
        [
            .. JsonNode.Parse((await OrchAsync($"get {words} -o json")).Output)?["items"]?.AsArray().OfType<JsonNode>()
                ?? [],
        ];

    /// <summary>Runs kubectl or Helm as the admin of one namespace, with a certificate of the current CA.</summary>
    public async Task<ShellResult> AsTeamAsync(string team, string words, params string[] more)
    {
        var kubeconfig = $"{lan.Directory}/kubeconfig-{Guid.NewGuid():N}";
        await File.WriteAllTextAsync(kubeconfig, (await OrchAsync($"user add {team} --role admin -n {team}")).Output);
        var command = words.Split(' ');
        return await lan.Outer.RunAsync([
            "env",
            $"HOME={lan.Directory}",
            $"KUBECONFIG={kubeconfig}",
            CondaPrograms.PathOf(command[0]),
            $"--namespace={team}",
            .. command[1..],
            .. more,
        ]);
    }

    public Task AwaitMachinesAsync() =>
        AwaitAsync("all servers and nodes", async () =>
            (await TryOrchAsync("cluster status")).Output.Contains("3 of 3 servers", StringComparison.Ordinal)
            && (await TryOrchAsync("get nodes")).Lines.Count(each => each.Contains(" Ready", StringComparison.Ordinal))
                == Size
        );

    public static Task AwaitAsync(string what, Func<Task<bool>> condition) =>
        Eventually.SparinglyAsync(async () => await condition() ? what : null, what, () => "");
}
