using System.Text.RegularExpressions;
using Orchestrator.Contracts.Native;

namespace Orchestrator.NodeAgent.Networking.Firewall;

/// <summary>
/// firewalld rejects pods' traffic in a table of its own, which newer versions lock against other writers. So the pod
/// ranges are added to its trusted zone, at runtime only: a reload drops them, and the agent's resync adds them again.
/// Its state is read from that table, which is cheaper than starting firewall-cmd.
/// </summary>
/// <param name="command">Runs firewall-cmd.</param>
sealed partial class Firewalld(params IReadOnlyList<string> command)
{
    const string Zone = "--zone=trusted";

    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    public Firewalld()
        : this("firewall-cmd") { }

    /// <summary>Null for an interface that is in none, so that the default zone applies.</summary>
    public static string? ZoneOf(IEnumerable<FirewallTable> tables, string device) =>
        ZoneBy(tables, $"iifname \"{device}\"");

    public static bool Mentions(IEnumerable<FirewallTable> tables, AddressRange range) =>
        ZoneBy(tables, $"saddr {range}") is not null;

    /// <summary>A range that an administrator has put into any zone is left there.</summary>
    /// <exception cref="IOException">firewalld is active and can't be configured.</exception>
    public async Task TrustAsync(
        IReadOnlyList<FirewallTable> tables,
        IEnumerable<AddressRange> ranges,
        CancellationToken cancel
    )
    {
        foreach (var range in ranges.Where(range => tables.Any(table => table.IsFirewalld) && !Mentions(tables, range)))
            await RunAsync([Zone, $"--add-source={range}"], cancel);
    }

    /// <summary>
    /// Another node's ingress comes from that node's own address, and firewalld forwards only within a zone. The pods'
    /// packets stay in the zone of their range.
    /// </summary>
    public async Task AddBridgeAsync(
        IReadOnlyList<FirewallTable> tables,
        string bridge,
        Func<string> uplink,
        CancellationToken cancel
    )
    {
        if (tables.Any(table => table.IsFirewalld) && ZoneOf(tables, bridge) is null)
            await RunAsync([$"--zone={ZoneOf(tables, uplink())}", $"--add-interface={bridge}"], cancel);
    }

    public async Task RemoveBridgeAsync(IReadOnlyList<FirewallTable> tables, string bridge, CancellationToken cancel)
    {
        if (
            ZoneOf(tables, bridge) is { } zone
            && !(await RunAsync(["--permanent", $"--zone={zone}", "--list-interfaces"], cancel))
                .Split(' ')
                .Contains(bridge)
        )
            await RunAsync([$"--zone={zone}", $"--remove-interface={bridge}"], cancel);
    }

    /// <summary>Removes these ranges from the zone, unless they are in its permanent configuration.</summary>
    /// <exception cref="IOException">firewalld is active and can't be configured.</exception>
    public async Task DistrustAsync(
        IReadOnlyList<FirewallTable> tables,
        IEnumerable<AddressRange> ranges,
        CancellationToken cancel
    )
    {
        var present = ranges
            .Where(range => ZoneBy(tables, $"saddr {range}") == "trusted")
            .Select(range => $"{range}")
            .ToList();
        if (present.Count == 0)
            return;
        var permanent = (await RunAsync(["--permanent", Zone, "--list-sources"], cancel)).Split(' ');
        foreach (var range in present.Except(permanent))
            await RunAsync([Zone, $"--remove-source={range}"], cancel);
    }

    static string? ZoneBy(IEnumerable<FirewallTable> tables, string match) =>
        tables
            .Where(table => table.IsFirewalld)
            .SelectMany(table => Dispatch().Matches(table.Text))
            .FirstOrDefault(rule => rule.Groups[1].Value == match)
            ?.Groups[2]
            .Value;

    async Task<string> RunAsync(string[] arguments, CancellationToken cancel)
    {
        try
        {
            var result = await ExternalProgram.RunAsync([.. command, .. arguments], Timeout, cancel);
            return result.ExitCode == 0 ? result.StandardOutput : throw new IOException(result.Output);
        }
        catch (Exception failure) when (failure is IOException or TimeoutException)
        {
            throw new IOException(
                $"firewalld may block pod traffic: `firewall-cmd {string.Join(' ', arguments)}` failed: {failure.Message}",
                failure
            );
        }
    }

    [GeneratedRegex(@"((?:iifname|saddr) \S+) (?:goto|jump) filter_IN_(?!policy_)([\w-]+)")]
    private static partial Regex Dispatch();
}
