using Orchestrator.Contracts.Native;
using Orchestrator.NodeAgent.Networking.Netlink;

namespace Orchestrator.NodeAgent.Networking.Firewall;

/// <summary>Lists the tables of other programs. While nftables is unchanged, that starts no program.</summary>
sealed class FirewallReader(NetworkNamespace home)
{
    const int MaxListBytes = 16 << 20;

    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    (uint Generation, List<FirewallTable> Tables)? _known;

    /// <exception cref="IOException">nft is missing or fails.</exception>
    public async Task<IReadOnlyList<FirewallTable>> ReadAsync(CancellationToken cancel)
    {
        var generation = FilterTables.Generation(home);
        if (_known?.Generation != generation)
            _known = (generation, await ReadNftablesAsync(cancel));
        List<FirewallTable> tables = [.. _known.Value.Tables];
        foreach (var family in (string[])["ip", "ip6"])
        {
            // Listing a legacy table that is not in use would create it.
            if (HasLegacyTable(family, "filter") && await TryIptablesAsync(family, "legacy", cancel) is { } legacy)
                tables.Add(legacy);
        }

        return tables;
    }

    /// <summary>How many rules of other programs translate addresses.</summary>
    public async Task<int> CountNatRulesAsync(CancellationToken cancel)
    {
        var texts = (await ReadAsync(cancel)).Select(table => table.Text).ToList();
        if (HasLegacyTable("ip", "nat") && ExternalProgram.Find("iptables-legacy") is { } legacy)
            texts.Add((await RunAsync([legacy, "-w", "-t", "nat", "-S"], cancel)).StandardOutput);
        return texts
            .SelectMany(text => text.ToUpperInvariant().Split(' ', '\t', '\n', '"'))
            .Count(word => word is "MASQUERADE" or "SNAT" or "DNAT");
    }

    public Task<ProgramResult> RunAsync(string[] command, CancellationToken cancel) =>
        ExternalProgram.RunAsync(home.Enter(command), Timeout, cancel, outputBytes: MaxListBytes);

    bool HasLegacyTable(string family, string table) =>
        home.Run(() =>
            $"/proc/thread-self/net/{family}_tables_names" is var names
            && File.Exists(names)
            && File.ReadLines(names).Contains(table)
        );

    async Task<List<FirewallTable>> ReadNftablesAsync(CancellationToken cancel)
    {
        List<FirewallTable> tables = [];
        foreach (
            var (family, name) in FilterTables
                .List(home)
                .Where(each => !each.Name.StartsWith("orch_", StringComparison.Ordinal))
        )
        {
            // nft does not show iptables' extensions, such as comments, in all versions.
            if (name == "filter" && family != "inet" && await TryIptablesAsync(family, "nft", cancel) is { } shared)
            {
                tables.Add(shared);
                if (!shared.Chains.All(chain => chain is { DropsByPolicy: false, Rules: [] }))
                    continue;
            }

            var listed = await RunAsync(
                ["nft", "--handle", "--stateless", "--terse", "list", "table", family, name],
                cancel
            );
            if (listed.ExitCode == 0)
                tables.Add(FirewallTable.FromNft($"{family} {name}", listed.StandardOutput));
            else if (FilterTables.List(home).Contains((family, name)))
                throw new IOException($"can't list the nftables table {family} {name}: {listed.Output}");
        }

        return tables;
    }

    /// <summary>Null if that program is missing, or the table has rules that only nft can show.</summary>
    async Task<FirewallTable?> TryIptablesAsync(string family, string variant, CancellationToken cancel)
    {
        var program = $"{family}tables-{variant}";
        return
            ExternalProgram.Find(program) is not null
            && await RunAsync([program, "-w", "-S"], cancel) is { ExitCode: 0 } listed
            ? FirewallTable.FromIptables(program, $"{family} filter", listed.StandardOutput)
            : null;
    }
}
