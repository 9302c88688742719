using System.Text.RegularExpressions;
using Orchestrator.Daemon.Server;
using Orchestrator.NodeAgent.Networking;

namespace Orchestrator.Daemon.Preflight;

/// <summary>Finds firewalls that drop by default. It does not evaluate their rules, so it only warns.</summary>
static partial class FirewallCheck
{
    const string Area = "firewall";
    const string LegacyTables = "/proc/net/ip_tables_names";

    public static async Task<IEnumerable<CheckResult>> RunAsync(ServerSettings settings, CancellationToken cancel)
    {
        string chains;
        try
        {
            chains = await NetworkProbe.ListChainsAsync(cancel);
        }
        catch (IOException failure)
        {
            return [CheckResult.Warn(Area, $"not checked: {failure.Message}; install nftables and run as root")];
        }

        var hasLegacy =
            File.Exists(LegacyTables) && (await File.ReadAllLinesAsync(LegacyTables, cancel)).Contains("filter");
        return Warnings(chains, hasLegacy, settings)
            .Select(warning => CheckResult.Warn(Area, warning))
            .DefaultIfEmpty(CheckResult.Ok(Area, "no firewall that drops by default is in the way"));
    }

    static IEnumerable<string> Warnings(string chains, bool hasLegacy, ServerSettings settings)
    {
        var ports = PortsOf(settings).ToList();
        var open = $"allow {string.Join(", ", ports)}";
        foreach (var table in chains.Split("table ", StringSplitOptions.RemoveEmptyEntries))
        {
            var name = table.Split(" {")[0];
            var hooks = DroppingHook().Matches(table).Select(match => match.Groups[1].Value).ToList();
            if (name == "inet firewalld" && ports.Count > 0)
            {
                var options = string.Join(' ', ports.Select(port => $"--add-port={port}"));
                yield return "firewalld is active; unless the ports are open already, run "
                    + $"`firewall-cmd --permanent {options} && firewall-cmd --reload`";
            }

            if (hooks.Contains("input") && ports.Count > 0)
                yield return $"nftables table {name} drops incoming packets by default; {open} there";

            // The agent adds its own rules only to the chains of iptables.
            if (hooks.Count > 0 && settings.Agent && name is not ("ip filter" or "ip6 filter"))
                yield return $"nftables table {name} drops pod traffic by default; accept packets from and to the "
                    + "pod range in its forward chain, and port 53 from the pod range in its input chain";
        }

        if (hasLegacy)
            yield return "iptables-legacy is in use, and orchd adds no rules to it; if its policy is DROP, accept the "
                + "pod range there, or switch with `update-alternatives --set iptables /usr/sbin/iptables-nft`";
    }

    static IEnumerable<string> PortsOf(ServerSettings settings) =>
        [
            .. settings.Server ? [$"{settings.Ports.Api}-{settings.Ports.Silo}/tcp"] : Array.Empty<string>(),
            .. settings is { Server: true, Vip: not null } ? [$"{settings.Ports.Api}/udp"] : Array.Empty<string>(),
            .. settings is { Agent: true, UsesWireGuard: true, BehindNat: false }
                ? [$"{NodeHost.Hosting.Ports.WireGuard}/udp"]
                : Array.Empty<string>(),
            .. settings is { Agent: true, UsesWireGuard: false } ? ["4789/udp"] : Array.Empty<string>(),
            .. settings is { Agent: true, KubeletPort: { } kubelet } ? [$"{kubelet}/tcp"] : Array.Empty<string>(),
            .. new[] { settings.Ingress, settings.IngressTls }
                .Where(endpoint => endpoint is not null)
                .Select(endpoint => $"{endpoint?.Port}/tcp"),
        ];

    [GeneratedRegex(@"hook (input|forward) [^\n]*policy drop")]
    private static partial Regex DroppingHook();
}
