using Orchestrator.Cli.Commands.Administration.Hosts;
using Orchestrator.Cli.Connection;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Provisioning;

namespace Orchestrator.Cli.Tests.Hosts;

/// <summary>
/// Machines and their cluster in memory. A daemon takes a random time to start, also after orch was killed, and like the
/// real one creates a cluster unless it has an identity or `join`.
/// </summary>
sealed class SimulatedHosts(Random random) : TimeProvider, IHosts, IClusterAdmin
{
    readonly Lock _lock = new();
    Dictionary<string, string> _reboots = [];
    long _seconds;

    public Dictionary<string, Machine> Machines { get; } = [];

    /// <summary>The cluster's own list, which outlives a wiped machine.</summary>
    public Dictionary<string, string> Roles { get; } = [];

    public List<string> Effects { get; } = [];

    public List<Resource> Objects { get; } = [];

    public IReadOnlyList<string>? Context { get; set; }

    public int ClustersCreated { get; private set; }

    public int MostDownAtOnce { get; private set; }

    /// <summary>orch is killed once there are this many effects.</summary>
    public int KillAt { get; set; } = int.MaxValue;

    /// <summary>A version whose daemon never becomes ready.</summary>
    public string Broken { get; set; } = "";

    public Action? OnInstall { get; set; }

    public override long TimestampFrequency => 1;

    public Machine this[string name] => Machines.TryGetValue(name, out var known) ? known : Machines[name] = new(name);

    public override long GetTimestamp() => _seconds;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        Tick();
        callback(state);
        return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public void Tick()
    {
        _seconds++;
        foreach (
            var machine in Machines.Values.Where(each =>
                each.Facts is { IsEnabled: true, IsActive: false }
                && each.Facts.Version != Broken
                && random.Next(3) == 0
            )
        )
        {
            var facts = machine.Facts;
            if (facts.Identity is null)
            {
                if (facts.Config["join"] is null)
                    ClustersCreated++;
                else if (machine.Token != facts.Units[0])
                    continue;
                facts = facts with { Identity = new(facts.HostName, facts.Units[0], [$"ca{ClustersCreated}"]) };
                Roles[facts.HostName] = facts.Units[0];
            }

            (machine.Facts, machine.Running, machine.Token) = (
                facts with
                {
                    IsActive = true,
                    HealthFailure = null,
                },
                facts,
                null
            );
            machine.Session++;
        }
    }

    public Task<HostFacts> InspectAsync(HostSpec host)
    {
        lock (_lock)
            return this[host.Ssh].IsUnreachable
                ? throw new CliException("No route to host")
                : Task.FromResult(this[host.Ssh].Facts);
    }

    public Task<string> InstallAsync(Host host, PackageSet packages, bool rollback = false)
    {
        Change(host, "unpack", facts => facts with { Version = packages.Version, IsInstalled = false });
        Change(host, "install", facts => facts with { IsInstalled = true, IsActive = false });
        OnInstall?.Invoke();
        return Task.FromResult(packages.Version);
    }

    public Task<IReadOnlyList<string>> CheckAsync(Host host, HostConfig config) =>
        Task.FromResult<IReadOnlyList<string>>([]);

    public Task ConfigureAsync(Host host, HostConfig config, string? joinToken, bool restart)
    {
        this[host.Name].Token = joinToken;
        Change(host, "write", facts =>
            facts with
            {
                Config = config,
                NeedsRestart = facts.NeedsRestart || (restart && config.Text != facts.Config.Text),
            }
        );
        Change(host, "start", facts =>
            facts with
            {
                IsEnabled = true,
                Units = [host.Spec.MainRole],
                IsActive = facts.IsActive && !facts.NeedsRestart,
                NeedsRestart = false,
            }
        );
        return Task.CompletedTask;
    }

    public Task RebootAsync(Host host)
    {
        Assert.True(!host.Spec.RunsPods || this[host.Name].Cordon is not null);
        Change(host, "reboot", facts =>
            this[host.Name].IgnoresReboot ? facts : facts with { BootId = facts.BootId + "+", IsActive = false }
        );
        return Task.CompletedTask;
    }

    public IReadOnlyList<string>? ContextRoots() => Context;

    public Task ConnectAsync(IReadOnlyList<Host> servers) => Task.CompletedTask;

    public Task<ClusterFacts> ReadAsync()
    {
        var members = Roles.Keys.Select(name => this[name]).ToList();
        List<ServerFacts> servers =
        [
            .. members
                .Where(each => Roles[each.Facts.HostName] == "server")
                .Select(
                    (each, i) =>
                        new ServerFacts(
                            each.Facts.HostName,
                            new($"https://{each.Facts.SshAddress}:6440"),
                            each.Running?.Version ?? ""
                        )
                        {
                            IsLeader = i == 0,
                            Failure = each.Facts.Failure,
                        }
                ),
        ];
        if (servers.Count(each => each.Failure is null) * 2 <= servers.Count)
            throw new CliException("no quorum");
        var nodes = members
            .Where(each => Roles[each.Facts.HostName] == "agent" || each.Running?.Config["agent"] is not null)
            .Select(each => each.Node);
        return Task.FromResult(new ClusterFacts(servers, ClusterState.Of([.. nodes, .. Objects])));
    }

    public Task<string> CheckAsync() => throw new NotSupportedException("simulated machines run no self-tests");

    public void SaveContext(ClusterFacts cluster)
    {
        if (Context is null)
            Effect("context", () => Context = [$"ca{ClustersCreated}"]);
    }

    public Task<string> CreateTokenAsync(string role)
    {
        Effect("token");
        return Task.FromResult(role);
    }

    public Task BackUpAsync(string path) => Effect("backup");

    public Task CordonAsync(string node, bool cordon) => Effect($"cordon {node}", () => this[node].Cordon =
                this[node].Cordon == "user" ? "user"
                : cordon ? "reboot"
                : null);

    public Task SwitchVolumesAsync(string node, TimeSpan timeout) => Effect($"switch volumes {node}");

    public Task EvictAsync(string node, IReadOnlyList<Pod> pods, TimeSpan timeout) =>
        Effect($"evict {string.Join(' ', pods.Select(pod => pod.Name))}", () => Objects.RemoveAll(pods.Contains));

    public Task<Dictionary<string, string>> ReadUnfinishedRebootsAsync() => Task.FromResult(_reboots.ToDictionary());

    public Task SaveUnfinishedRebootsAsync(IReadOnlyDictionary<string, string> bootIds) =>
        Effect("progress", () => _reboots = bootIds.ToDictionary());

    void Change(Host host, string what, Func<HostFacts, HostFacts> change)
    {
        Effect($"{what} {host.Name}", () => this[host.Name].Facts = change(this[host.Name].Facts));
        if (Effects.Count >= KillAt)
            throw new OperationCanceledException();
    }

    Task Effect(string what, Action? change = null)
    {
        lock (_lock)
        {
            if (Effects.Count >= KillAt)
                throw new OperationCanceledException();
            change?.Invoke();
            Effects.Add(what);
            MostDownAtOnce = Math.Max(
                MostDownAtOnce,
                Machines.Values.Count(each => each.Facts is { Identity: not null, IsActive: false })
            );
            return Task.CompletedTask;
        }
    }

    /// <param name="name">A letter and the last number of its address.</param>
    public sealed class Machine(string name)
    {
        public HostFacts Facts { get; set; } =
            new()
            {
                HostName = name,
                BootId = name,
                Architecture = "amd64",
                Addresses = [$"10.0.0.{name[1..]}"],
                SshAddress = $"10.0.0.{name[1..]}",
            };

        /// <summary>As of the daemon's last start.</summary>
        public HostFacts? Running { get; set; }

        public string? Token { get; set; }

        public string? Cordon { get; set; }

        public int Session { get; set; }

        public bool IsUnreachable { get; set; }

        public bool IgnoresReboot { get; set; }

        /// <summary>Ready also while it is down, as within a long lease.</summary>
        public Node Node =>
            new()
            {
                Metadata = new()
                {
                    Name = name,
                    Annotations =
                        Cordon == "reboot"
                            ? new Dictionary<string, string> { [Node.RebootCordonAnnotation] = "true" }
                            : [],
                },
                Spec = new() { Unschedulable = Cordon is not null },
                Status = new()
                {
                    SessionEpoch = Session,
                    FenceSeconds = 8,
                    NodeInfo = new() { AgentVersion = Running?.Version },
                    Conditions = [new() { Type = "Ready", Status = ConditionStatus.True }],
                },
            };
    }
}
