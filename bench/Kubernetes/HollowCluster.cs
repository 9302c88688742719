using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Bench;

/// <summary>One real server, and nodes in this process that run nothing.</summary>
sealed class HollowCluster(Machine machine, Joined joined) : IAsyncDisposable
{
    const int JoinsAtOnce = 50;

    readonly CancellationTokenSource _stop = new();
    readonly List<Task> _nodes = [];

    public Machine Machine => machine;

    public static async Task<HollowCluster> StartAsync(int nodes, Action<Lan>? prepare = null)
    {
        var lan = await Lan.MakeAsync(hosts: 1);
        prepare?.Invoke(lan);
        var joined = new Joined(lan);
        var cluster = new HollowCluster(
            await Machine.ConnectAsync(lan, lan, () => StartServerAsync(lan, joined)),
            joined
        );
        try
        {
            await cluster.JoinAsync(nodes);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    public Task<Usage> UsageAsync() => Usage.OfAsync(machine.Lan.Hosts[0]);

    public Task<ShellResult> OrchAsync(params IReadOnlyList<string> arguments) =>
        Shell.RunAsync(joined.OrchCommand(machine.Lan.Hosts, arguments));

    public Task<ShellResult> TryOrchAsync(IReadOnlyList<string> arguments) =>
        Shell.TryAsync(joined.OrchCommand(machine.Lan.Hosts, arguments));

    public async ValueTask DisposeAsync()
    {
        var failed = _nodes.Where(node => node.IsFaulted).ToList();
        await _stop.CancelAsync();
        await Task.WhenAll(_nodes).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
        await machine.DisposeAsync();
        await Task.WhenAll(failed);
    }

    static async Task<string> StartServerAsync(Lan lan, Joined joined)
    {
        var host = lan.Hosts[0];
        host.Start([
            "server",
            $"--name={host.Name}",
            $"--advertise={host.Address}",
            "--cluster-cidr=10.128.0.0/12", // the default has room for 256 nodes
        ]);
        await joined.FollowAsync(host);
        await Eventually.HoldsAsync(
            () => host.LogText().Contains("certificate is valid for", StringComparison.Ordinal),
            "the server's certificate"
        );
        var kubeconfig = Path.Combine(lan.Directory, "kubeconfig");
        await File.WriteAllTextAsync(
            kubeconfig,
            (await Shell.RunAsync(joined.OrchCommand([host], ["kubeconfig"]))).Output
        );
        return kubeconfig;
    }

    async Task JoinAsync(int nodes)
    {
        var context = Contexts.Parse(await File.ReadAllTextAsync(joined.Config)).ByName.Values.First();
        var admin = Credential.FromPem(context.Certificate!, context.Key!, context.Roots!); // a server has written them
        var token = JoinToken.Parse((await OrchAsync("token", "create", "--role=agent", "-q")).Output.Trim())!; // likewise
        foreach (var batch in Enumerable.Range(1, nodes).Chunk(JoinsAtOnce))
        {
            var started = batch.Select(number => new SimulatedNode(machine.Lan, number)).ToList();
            _nodes.AddRange(started.Select(node => node.RunAsync(admin, token, _stop.Token)));
            await await Task.WhenAny([Task.WhenAll(started.Select(node => node.Connected)), .. _nodes]);
        }
    }
}
