using System.Globalization;
using Orchestrator.Load.Running;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Load.Scenarios;

/// <summary>
/// Two services take pods from each other, so that addresses pass from one to the other again and again, and every page has to be of the service whose address was asked:
/// a table that is late anywhere shows the other's.
/// </summary>
/// <param name="length">Of the whole.</param>
sealed class PodChurn(TimeSpan length) : Scenario
{
    const int Few = 3, Many = 43;

    /// <summary>Just below the client's own timeout, which would close the socket.</summary>
    static readonly TimeSpan HangTimeout = TimeSpan.FromSeconds(90);

    static readonly (string Name, string Address)[] Services = [("red", "10.96.200.1"), ("blue", "10.96.200.2")];

    readonly List<HttpClient> _clients = [];
    int _created;

    public override string Name => "pod-churn";

    public override string Description => "pages of two services by their addresses, from each machine, over new connections, while "
        + (_created > 0 ? string.Create(CultureInfo.InvariantCulture, $"{_created} pods") : "pods") + " of both come and go and inherit each other's addresses";

    public override IReadOnlyList<Stage> Stages => [Stage.Steady(60, length.TotalSeconds)];

    public override Threshold Threshold => new(0, 3000);

    public override async Task PrepareAsync(LoadedCluster cluster, CancellationToken token)
    {
        foreach (var (name, address) in Services) await cluster.Cluster.ApplyAsync(Manifests.Named(name, address, Few));
        _clients.AddRange(cluster.Cluster.Hosts.Select(ClientOn));
        foreach (var (name, _) in Services) await cluster.RolledOutAsync(name);
        foreach (var host in cluster.Cluster.Hosts)
        {
            foreach (var (name, address) in Services)
                await cluster.Cluster.HoldsAsync(async () => (await host.CurlAsync($"http://{address}/")).Output.Trim() == name, $"{name} on {host.Name}");
        }
    }

    public override async Task<Outcome> StepAsync(LoadedCluster cluster, long number, CancellationToken token)
    {
        var (name, address) = Services[number % Services.Length];
        var host = (int)(number / Services.Length % _clients.Count);
        var request = _clients[host].GetStringAsync($"http://{address}/", token);
        if (await Task.WhenAny(request, Task.Delay(HangTimeout, token)) != request)
        {
            var state = await cluster.Cluster.Hosts[host].Namespace.TryAsync("sh", "-c", $"ss -Htnio dst {address}; grep -F {address} /proc/net/nf_conntrack | grep -v TIME_WAIT");
            return Outcome.Failed($"no response; the client's sockets and conntrack entries:\n{state.Output}");
        }

        var page = await request;
        return page.Trim() == name ? Outcome.Good : Outcome.Failed($"asked {name}, answered by {page.Trim()}");
    }

    public override async Task MeanwhileAsync(LoadedCluster cluster, CancellationToken token)
    {
        for (var turn = 0; !token.IsCancellationRequested; turn++)
        {
            var (grows, shrinks) = (Services[turn % Services.Length].Name, Services[(turn + 1) % Services.Length].Name);
            await cluster.Cluster.OrchAsync("scale", $"deployment/{shrinks}", "--replicas", $"{Few}");
            await cluster.Cluster.OrchAsync("scale", $"deployment/{grows}", "--replicas", $"{Many}");
            await cluster.RolledOutAsync(grows);
            _created += Many - Few;
        }
    }

    public override ValueTask CleanAsync()
    {
        foreach (var client in _clients) client.Dispose();
        return ValueTask.CompletedTask;
    }

    // Each request on a connection of its own: only then is a pod chosen. Its client is patient, as the churn takes whatever processor time there is: what is slow shows in the
    // latencies, and only what hangs has no answer.
    static HttpClient ClientOn(LanHost host)
    {
        var client = new HttpClient(host.Namespace.Handler());
        client.DefaultRequestHeaders.ConnectionClose = true;
        return client;
    }
}
