using System.Text.Json.Nodes;

namespace Orchestrator.Testing.Clusters;

/// <summary>A cluster of real processes: on each host of a network an orchd that is server, agent and ingress.</summary>
public sealed class TestCluster : IAsyncDisposable
{
    readonly Lan _lan;
    readonly IReadOnlyList<string> _options;
    readonly Joined _joined;
    string? _lastFailure;
    string? _kubeconfig;
    bool _hasSans;

    TestCluster(Lan lan, IReadOnlyList<string> options) => (_lan, _options, _joined) = (lan, options, new Joined(lan));

    public Lan Lan => _lan;

    public IReadOnlyList<LanHost> Hosts => _lan.Hosts;

    /// <summary>Starts a cluster and waits until all its nodes are ready and have the demo's image.</summary>
    /// <param name="options">More options for every orchd.</param>
    public static Task<TestCluster> StartAsync(int hosts = 3, params IReadOnlyList<string> options) => StartAsync(Programs.Orchd, hosts, options);

    /// <summary>The same with the orchd of another release, or on small disks.</summary>
    public static Task<TestCluster> StartAsync(string orchd, int hosts, IReadOnlyList<string> options, int? diskMebibytes = null) => StartPreparedAsync(hosts, options, async host =>
    {
        host.Orchd = orchd;
        if (diskMebibytes is { } size) await host.MountDiskAsync(size);
    });

    /// <summary>The same with hosts that the caller prepares before their first start.</summary>
    public static Task<TestCluster> StartPreparedAsync(int hosts, IReadOnlyList<string> options, Func<LanHost, Task> prepare) => StartAsync(hosts, options, async cluster =>
    {
        foreach (var host in cluster.Hosts) await prepare(host);

        cluster.Start(cluster.Hosts[0]);
        await cluster._joined.FollowAsync(cluster.Hosts[0]);
        foreach (var host in cluster.Hosts.Skip(1)) cluster.Start(host);
        await cluster.HoldsAsync(async () => await cluster.ReadyNodesAsync() == hosts, $"{hosts} ready nodes");

        // Servers join one after the other: before all vote, fewer may be lost.
        await cluster.HoldsAsync(async () => (await cluster.TryOrchAsync("cluster", "status")).Output.Contains($"{hosts} of {hosts} servers", StringComparison.Ordinal), $"{hosts} servers that vote");
    });

    /// <summary>One host, from a data directory that the caller puts there.</summary>
    public static Task<TestCluster> BootAsync(Func<Lan, Task> prepare) => StartAsync(hosts: 1, [], async cluster =>
    {
        await prepare(cluster.Lan);
        cluster._hasSans = true;
        cluster.Start(cluster.Hosts[0]);
        await cluster._joined.FollowAsync(cluster.Hosts[0]);
    });

    /// <summary>One host with all roles, and one that runs nothing.</summary>
    public static Task<TestCluster> StartWithSpareAsync() => StartAsync(hosts: 2, [], async cluster =>
    {
        cluster.Start(cluster.Hosts[0]);
        await cluster._joined.FollowAsync(cluster.Hosts[0]);
        await cluster.HoldsAsync(async () => await cluster.ReadyNodesAsync() == 1, "the node");
    });

    /// <summary>Two hosts with this orchd: the first has all roles, the second is only an agent.</summary>
    public static Task<TestCluster> StartWithAgentAsync(string orchd, IReadOnlyList<string> options) => StartAsync(hosts: 2, options, async cluster =>
    {
        var (server, node) = (cluster.Hosts[0], cluster.Hosts[1]);
        server.Orchd = node.Orchd = orchd;
        cluster.Start(server);
        await cluster._joined.FollowAsync(server);
        node.Start("agent", "--name", node.Name, "--advertise", node.Address, "--join", server.Address, "--token", await cluster.TokenAsync("agent"));
        await cluster.HoldsAsync(async () => await cluster.ReadyNodesAsync() == 2, "2 ready nodes");
    });

    /// <summary>Two hosts: the first is only a server, the second only an agent.</summary>
    public static Task<TestCluster> StartApartAsync() => StartApartAsync(agents: 1, []);

    /// <summary>The first host is only a server, with these options; the others are only agents, or spare.</summary>
    public static Task<TestCluster> StartApartAsync(int agents, IReadOnlyList<string> options, int spareHosts = 0) => StartAsync(hosts: agents + 1 + spareHosts, options, async cluster =>
    {
        var server = cluster.Hosts[0];
        server.Start(["server", "--name", server.Name, "--advertise", server.Address, .. options]);
        await cluster._joined.FollowAsync(server);
        foreach (var node in cluster.Hosts.Skip(1).Take(agents))
            node.Start("agent", "--name", node.Name, "--advertise", node.Address, "--join", server.Address, "--token", await cluster.TokenAsync("agent"));
        await cluster.HoldsAsync(async () => await cluster.ReadyNodesAsync() == agents, $"{agents} ready nodes");
    });

    /// <summary>Only the first host is started, with all roles, behind 1:1 NAT.</summary>
    public static Task<TestCluster> StartBehindNatAsync(int hosts, IReadOnlyList<string> options) => StartAsync(hosts, options, async cluster =>
    {
        await cluster.Lan.PutBehindNatAsync(cluster.Hosts[0], oneToOne: true);
        cluster.Start(cluster.Hosts[0], "--bind-address", NatRouter.PrivateAddress);
        await cluster._joined.FollowAsync(cluster.Hosts[0]);
        await cluster.HoldsAsync(async () => await cluster.ReadyNodesAsync(cluster.Hosts[0]) == 1, "a ready node");
    });

    static async Task<TestCluster> StartAsync(int hosts, IReadOnlyList<string> options, Func<TestCluster, Task> start)
    {
        var cluster = new TestCluster(await Lan.MakeAsync(hosts), options);
        try
        {
            await start(cluster);
            var image = await TestImage.Hello.ArchiveAsync();
            await cluster.HoldsAsync(async () => (await cluster.TryOrchAsync("image", "import", image)).ExitCode == 0, "the image on all nodes");
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts a host's orchd, for the first time or again.</summary>
    /// <param name="more">Options that it had not before.</param>
    public void Start(LanHost host, params IReadOnlyList<string> more) => host.Start(["server", "--name", host.Name, "--advertise", host.Address, "--agent", "--ingress", .. _joined.Options(host), .. _options, .. more]);

    /// <summary>A new token.</summary>
    public async Task<string> TokenAsync(string role, params string[] options) => (await OrchAsync(["token", "create", "--role", role, "-q", .. options])).Output.Trim();

    /// <summary>The command line of orch where users are, told of these servers or of all.</summary>
    public IReadOnlyList<string> OrchCommand(IReadOnlyList<string> arguments, params IReadOnlyList<LanHost> servers)
    {
        return _joined.OrchCommand(servers.Count > 0 ? servers : Hosts, arguments);
    }

    /// <exception cref="ShellException">orch failed.</exception>
    public async Task<ShellResult> OrchAsync(params IReadOnlyList<string> arguments) => (await TryOrchAsync(arguments)).Succeeded();

    public Task<ShellResult> TryOrchAsync(params IReadOnlyList<string> arguments) => Shell.TryAsync(OrchCommand(arguments));

    /// <summary>Runs orch with one server only.</summary>
    public Task<ShellResult> TryOrchAtAsync(LanHost server, params IReadOnlyList<string> arguments) => Shell.TryAsync(OrchCommand(arguments, server));

    /// <summary>Writes a kubeconfig for this server, or for the first, with <c>orch kubeconfig</c>.</summary>
    /// <returns>Its path. It works in the namespace <see cref="Lan.Outer"/>.</returns>
    public async Task<string> KubeconfigAsync(LanHost? server = null)
    {
        server ??= Hosts[0];

        // A server that has just joined gets its SANs once it has caught up.
        await HoldsAsync(() => Task.FromResult(_hasSans || server.LogText().Contains("certificate is valid for", StringComparison.Ordinal)), $"the SANs of {server.Name}");
        var path = $"{_lan.Directory}/kubeconfig-{Guid.NewGuid():N}";
        await File.WriteAllTextAsync(path, (await TryOrchAtAsync(server, "kubeconfig")).Succeeded().Output);
        return path;
    }

    /// <summary>Runs the real kubectl against the first server. The result may be a failure.</summary>
    public async Task<ShellResult> KubectlAsync(params IReadOnlyList<string> arguments) => await _lan.Outer.TryAsync(
        [CondaPrograms.PathOf("kubectl"), $"--kubeconfig={_kubeconfig ??= await KubeconfigAsync()}", $"--cache-dir={_lan.Directory}/kubectl-cache", .. arguments]);

    /// <summary>Applies a manifest through all servers, or through one alone.</summary>
    public Task<ShellResult> TryApplyAsync(string manifest, params IReadOnlyList<LanHost> servers) =>
        Shell.TryAsync(manifest, OrchCommand(["apply", "-f", "-"], servers));

    public async Task ApplyAsync(string manifest) => (await TryApplyAsync(manifest)).Succeeded();

    /// <summary>Objects of a kind as JSON; none when no server answers.</summary>
    public async Task<IReadOnlyList<JsonNode>> ListAsync(string kind, params IReadOnlyList<string> arguments)
    {
        var result = await TryOrchAsync(["get", kind, "-o", "json", .. arguments]);
        if (result.ExitCode != 0 || result.Output.Length == 0) return [];
        return [.. JsonNode.Parse(result.Output)!["items"]!.AsArray().OfType<JsonNode>()]; // a list is printed as one
    }

    /// <summary>As these servers tell, or any; none when no server answers.</summary>
    public async Task<int> ReadyNodesAsync(params IReadOnlyList<LanHost> servers) =>
        (await Shell.TryAsync(OrchCommand(["get", "nodes", "--no-headers"], servers))).Lines.Count(line => line.Contains(" Ready ", StringComparison.Ordinal));

    /// <summary>Waits until another server knows a host's node not to be ready.</summary>
    public Task MissedAsync(LanHost host) => HoldsAsync(
        async () => (await TryOrchAtAsync(Hosts.First(other => other != host), "get", "node", host.Name)).Output.Contains("NotReady", StringComparison.Ordinal), $"{host.Name} to be missed");

    /// <summary>The host whose server leads; null while none does.</summary>
    public async Task<LanHost?> LeaderAsync()
    {
        var version = (await TryOrchAsync("version")).Output;
        return Hosts.FirstOrDefault(host => version.Contains($"; {host.Name} leads", StringComparison.Ordinal));
    }

    public Task<LanHost> SomeLeaderAsync() => GetAsync(LeaderAsync, "a leader");

    /// <summary>The page of a site through a host's ingress, with the status as the last line.</summary>
    public Task<ShellResult> PageAsync(LanHost through, string site) =>
        _lan.Outer.TryAsync("curl", "-s", "-m", "15", "-w", "%{http_code}\n", "-H", $"Host: {site}", $"http://{through.Address}/");

    public async Task<string> StatusOfPageAsync(LanHost through, string site) => (await PageAsync(through, site)) is { Lines: [.., var status] } ? status : "";

    public Task HoldsAsync(Func<Task<bool>> condition, string what) => GetAsync(async () => await condition() ? "yes" : null, what);

    public async Task<T> GetAsync<T>(Func<Task<T?>> value, string what)
        where T : class
    {
        T? found = null;
        await GuardAsync(async () => found = await Eventually.SparinglyAsync(value, what, _lan.LogTails)); // a look is a run of orch, and a TLS handshake
        return found!; // else GuardAsync has thrown
    }

    /// <exception cref="LeftoverException">Something is left, or orchd did not end well.</exception>
    public async ValueTask DisposeAsync()
    {
        try
        {
            await _lan.DisposeAsync();
        }
        catch (LeftoverException left) when (_lastFailure is not null)
        {
            // An exception of the disposal hides the test's own.
            throw new LeftoverException($"{_lastFailure}\nand then: {left.Message}");
        }
    }

    async Task GuardAsync(Func<Task> wait)
    {
        try
        {
            await wait();
        }
        catch (TimeoutException late)
        {
            _lastFailure = late.Message;
            throw;
        }
    }
}
