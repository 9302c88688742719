using Orchestrator.Model.Pods;
using Orchestrator.Provisioning;

namespace Orchestrator.Cli.Commands.Administration.Hosts;

/// <summary>The machines: over SSH, or simulated in tests. Failures are <see cref="Connection.CliException"/>s.</summary>
interface IHosts
{
    Task<HostFacts> InspectAsync(HostSpec host);

    /// <summary>Restarts a member's orchd.</summary>
    /// <returns>The version that the installed orchd reports.</returns>
    Task<string> InstallAsync(Host host, PackageSet packages, bool rollback = false);

    /// <returns>Warnings.</returns>
    Task<IReadOnlyList<string>> CheckAsync(Host host, HostConfig config);

    /// <summary>Writes the configuration, then enables and starts the unit.</summary>
    Task ConfigureAsync(Host host, HostConfig config, string? joinToken, bool restart);

    /// <summary>Returns once the shutdown has begun.</summary>
    Task RebootAsync(Host host);
}

/// <summary>The cluster of those machines, as its administrator, and its local context.</summary>
interface IClusterAdmin
{
    IReadOnlyList<string>? ContextRoots();

    /// <summary>Takes credentials from one of these servers.</summary>
    Task ConnectAsync(IReadOnlyList<Host> servers);

    Task<ClusterFacts> ReadAsync();

    /// <summary>Runs the self-tests of all machines, and returns their matrix.</summary>
    Task<string> CheckAsync();

    void SaveContext(ClusterFacts cluster);

    Task<string> CreateTokenAsync(string role);

    Task BackUpAsync(string path);

    /// <summary>Sets or removes the reboot's cordon. A user's own stays.</summary>
    Task CordonAsync(string node, bool cordon);

    /// <summary>Switches the node's replicated claims to their standbys.</summary>
    Task SwitchVolumesAsync(string node, TimeSpan timeout);

    Task EvictAsync(string node, IReadOnlyList<Pod> pods, TimeSpan timeout);

    Task<Dictionary<string, string>> ReadUnfinishedRebootsAsync();

    Task SaveUnfinishedRebootsAsync(IReadOnlyDictionary<string, string> bootIds);
}
