using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Orchestrator.Contracts.Native;

namespace Orchestrator.NodeAgent.Networking.Firewall;

/// <summary>Collects the commands that let traffic through this machine's firewalls, also after a reboot.</summary>
sealed partial class FirewallRemedy(IReadOnlyList<FirewallTable> tables, NftFamily family)
{
    static readonly string[] NftFiles = ["/etc/nftables.conf", "/etc/sysconfig/nftables.conf"];

    readonly List<string> _commands = [],
        _finally = [];
    readonly SortedSet<string> _firewalls = new(StringComparer.Ordinal);
    bool _isTransient;

    /// <summary>What the commands change, such as "ufw".</summary>
    public string Firewalls => string.Join(" and ", _firewalls.DefaultIfEmpty("a packet filter"));

    /// <param name="hook">"input" or "output".</param>
    /// <param name="address">Of this machine; null for any.</param>
    /// <param name="zone">Of firewalld; null for its default.</param>
    public void AllowPorts(
        string hook,
        IPAddress? address,
        ProtocolType protocol,
        IReadOnlyList<int> ports,
        string? zone = null
    )
    {
        var (name, list) = (protocol == ProtocolType.Tcp ? "tcp" : "udp", string.Join(',', ports));
        foreach (var (table, chain) in Suspects(hook, ports))
        {
            if (table.IsFirewalld && hook == "input")
            {
                _firewalls.Add("firewalld");

                // Both, since a reload would drop what other programs added at runtime.
                var options =
                    string.Join(' ', ports.Select(port => $"--add-port={port}/{name}"))
                    + (zone is null ? "" : $" --zone={zone}");
                _commands.AddRange([$"firewall-cmd {options}", $"firewall-cmd --permanent {options}"]);
            }
            else if (IsUfw(table, chain))
            {
                _firewalls.Add("ufw");
                _commands.Add(
                    $"ufw prepend allow {(hook == "input" ? "in" : "out")} to {address?.ToString() ?? "any"} port {list} proto {name}"
                );
            }
            else
            {
                var (iptables, nft) = address is null
                    ? ("", "")
                    : ($"-d {address} ", $"{family.Word} daddr {address} ");
                Allow(
                    table,
                    chain,
                    new($"{iptables}-p {name} -m multiport --dports {list}", $"{nft}{name} dport {{ {list} }}")
                );
            }
        }
    }

    public void AllowPods(string hook, AddressRange pods, string bridge)
    {
        foreach (var (table, chain) in Suspects(hook, []))
        {
            if (table.IsFirewalld)
            {
                _firewalls.Add("firewalld");
                _commands.Add(
                    $"firewall-cmd --permanent --zone=trusted --change-source={pods} && firewall-cmd --reload"
                );
                continue;
            }

            foreach (var rule in FirewallRule.ForPods(hook, pods, bridge))
                Allow(table, chain, rule);
        }
    }

    public override string ToString() =>
        _commands is []
            ? "no table of nftables or iptables explains that; allow it in the program that filters packets here"
            : $"as root, run `{string.Join(" && ", _commands.Concat(_finally).Distinct())}`"
                + (_isTransient ? ", and add that to the firewall's configuration, or a reboot undoes it" : "");

    // ufw appends its chains, so a rule that denies everything may stand before them.
    static bool IsUfw(FirewallTable table, FirewallChain chain) =>
        table.Chains.Any(each => each.Name is "ufw-user-input" or "ufw6-user-input")
        && chain
            .Rules.Take(table.EndOfSpecificRules(chain))
            .Any(rule => rule.Contains(" ufw", StringComparison.Ordinal));

    void Allow(FirewallTable table, FirewallChain chain, FirewallRule rule)
    {
        _firewalls.Add($"chain {table.Describe(chain)}");
        if (!table.IsListedByNft)
        {
            _commands.Add($"{table.Program} -I {chain.Name} {rule.Iptables} -j ACCEPT");
            if (ExternalProgram.Find("netfilter-persistent") is null)
                _isTransient = true;
            else
                _finally.Add("netfilter-persistent save");
            return;
        }

        var command = $"'insert rule {table.Name} {chain.Name} {rule.Nft} accept'";
        var file = Array.Find(NftFiles, path => File.Exists(path) && Declares(File.ReadAllText(path), table, chain));
        _commands.Add(file is null ? $"nft {command}" : $"printf '\\n%s\\n' {command} | tee -a {file} | nft -f -");
        _isTransient |= file is null;
    }

    static bool Declares(string text, FirewallTable table, FirewallChain chain) =>
        text.Split('\n', StringSplitOptions.TrimEntries) is var lines
        && lines.Contains($"table {table.Name} {{")
        && Array.Exists(lines, line => line.StartsWith($"chain {chain.Name} {{", StringComparison.Ordinal));

    // A packet shows only that some chain stopped it.
    List<(FirewallTable Table, FirewallChain Chain)> Suspects(string hook, IReadOnlyList<int> ports)
    {
        var all = (
            from table in tables
            where table.Filters(family)
            from chain in table.Chains
            where chain.Hook == hook && ShellSafe().IsMatch($"{table.Name} {chain.Name}")
            where chain.DropsByPolicy || table.DenialsOf(chain).Count > 0
            where !table.IsFirewalld || hook != "output"
            select (table, chain)
        ).ToList();
        var likely = all.FindAll(each =>
            each.table.DeniesByDefault(each.chain)
            || each.table.DenialsOf(each.chain)
                .Exists(rule => ports.Any(port => rule.Split(' ', ',').Contains($"{port}")))
        );
        return likely is [] ? all : likely;
    }

    [GeneratedRegex(@"\A[\w ./-]+\z")]
    private static partial Regex ShellSafe();
}
