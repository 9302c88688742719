namespace Orchestrator.NodeAgent.Networking.Firewall;

/// <summary>
/// Accepts pod traffic in iptables' chains where they deny by default, as with Docker and ufw. No table of ours could:
/// what any chain drops is gone. Other nftables tables belong to their authors, and <c>orchd check</c> prints their rules.
/// </summary>
sealed class HostFirewall(NetworkNamespace home)
{
    const string Comment = "orchestrator";
    const string NftSuffix = $"counter accept comment \"{Comment}\"";

    public FirewallReader Reader { get; } = new(home);

    /// <summary>Adds the rules that are missing.</summary>
    /// <param name="ranges">Of all pods, one for each family.</param>
    /// <exception cref="IOException">A rule is rejected.</exception>
    public async Task AllowAsync(IReadOnlyList<AddressRange> ranges, string bridge, CancellationToken cancel)
    {
        var places =
            from table in await Reader.ReadAsync(cancel)
            from pods in ranges
            where table.IsIptables && table.Filters(NftFamily.Of(pods.First))
            from chain in table.Chains
            where chain.Name is "INPUT" or "FORWARD" or "OUTPUT" && table.DeniesByDefault(chain)
            select (table, chain, pods);
        foreach (var (table, chain, pods) in places)
        {
            // The administrator's own denials come first, except where earlier releases put our rules on top.
            var isOnTop = chain is { Hook: "forward", DropsByPolicy: true } && !table.IsLegacy;
            var position = isOnTop ? 1 : table.EndOfSpecificRules(chain) + 1;
            foreach (var rule in FirewallRule.ForPods(chain.Hook, pods, bridge))
                await InsertAsync(table, chain, rule, position, cancel);
            if (chain.Hook == "input" && !table.IsListedByNft && table.Filters(NftFamily.Ipv4))
                await InsertAsync(table, chain, new($"-i {bridge} -m conntrack --ctorigdstport 53", ""), 1, cancel);
        }
    }

    /// <exception cref="IOException">A rule can't be deleted.</exception>
    public async Task RemoveAsync(CancellationToken cancel)
    {
        foreach (var (table, chain, rule) in await OwnRulesAsync(cancel))
        {
            await RunAsync(
                table.IsListedByNft
                    ? $"nft delete rule {table.Name} {chain.Name} handle {rule.Split(' ')[^1]}"
                    : $"{table.Program} -w -D {chain.Name} {rule}",
                cancel
            );
        }
    }

    public async Task<bool> HasRulesAsync(CancellationToken cancel) => (await OwnRulesAsync(cancel)).Any();

    async Task<IEnumerable<(FirewallTable, FirewallChain, string)>> OwnRulesAsync(CancellationToken cancel) =>
        from table in await Reader.ReadAsync(cancel)
        where table.IsIptables
        from chain in table.Chains
        where chain.Hook is not null
        from rule in chain.Rules
        where rule.Contains(SuffixIn(table), StringComparison.Ordinal)
        select (table, chain, rule);

    static string SuffixIn(FirewallTable table) =>
        table.IsListedByNft ? NftSuffix : $"-m comment --comment {Comment} -j ACCEPT";

    Task InsertAsync(
        FirewallTable table,
        FirewallChain chain,
        FirewallRule rule,
        int position,
        CancellationToken cancel
    )
    {
        var text = $"{(table.IsListedByNft ? rule.Nft : rule.Iptables)} {SuffixIn(table)}";
        if (chain.Rules.Exists(each => each.StartsWith(text, StringComparison.Ordinal)))
            return Task.CompletedTask;

        // Where nft can do it, the rule needs no extension of iptables, and earlier releases recognize it.
        return table.IsListedByNft || (position == 1 && !table.IsLegacy && rule.Nft != "")
            ? RunAsync($"nft insert rule {table.Name} {chain.Name} {rule.Nft} {NftSuffix}", cancel)
            : RunAsync($"{table.Program} -w -I {chain.Name} {position} {text}", cancel);
    }

    async Task RunAsync(string command, CancellationToken cancel)
    {
        if (await Reader.RunAsync(command.Split(' '), cancel) is { ExitCode: not 0 } failed)
            throw new IOException($"`{command}` failed: {failed.Output}");
    }
}
