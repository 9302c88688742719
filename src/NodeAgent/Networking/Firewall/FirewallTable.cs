using System.Text.RegularExpressions;

namespace Orchestrator.NodeAgent.Networking.Firewall;

/// <param name="Hook">Of netfilter, such as "input"; null for a chain that is only jumped to.</param>
sealed record FirewallChain(string Name, string? Hook, bool DropsByPolicy, List<string> Rules);

/// <summary>Another program's filter table, as the program that manages it lists it.</summary>
/// <param name="Program">nft, or a variant of iptables such as ip6tables-legacy.</param>
/// <param name="Name">With its family, such as "inet filter".</param>
sealed partial record FirewallTable(string Program, string Name, string Text, IReadOnlyList<FirewallChain> Chains)
{
    public const string NftProgram = "nft";

    public bool IsListedByNft => Program == NftProgram;

    public bool IsLegacy => Program.EndsWith("legacy", StringComparison.Ordinal);

    /// <summary>The table that Docker, ufw and others share.</summary>
    public bool IsIptables => Name is "ip filter" or "ip6 filter";

    public bool IsFirewalld => Name == "inet firewalld";

    public bool Filters(NftFamily family) => Name.Split(' ')[0] is var own && (own == "inet" || own == family.Word);

    public string Describe(FirewallChain chain) => $"{(IsLegacy ? Program : Name)} {chain.Name}";

    /// <param name="text">Of <c>nft list table</c>.</param>
    public static FirewallTable FromNft(string name, string text) =>
        new(
            NftProgram,
            name,
            text,
            [
                .. from match in NftChain().Matches(text)
                let lines = match
                    .Groups[2]
                    .Value.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
                    .ToLookup(line => line.StartsWith("type ", StringComparison.Ordinal))
                let type = lines[true].FirstOrDefault("").Split(' ')
                select new FirewallChain(
                    match.Groups[1].Value,
                    type is [_, "filter", "hook", var hook, ..] ? hook : null,
                    type is [.., "policy", "drop;"],
                    [.. lines[false]]
                ),
            ]
        );

    /// <param name="text">Of <c>iptables -S</c>.</param>
    public static FirewallTable FromIptables(string program, string name, string text)
    {
        Dictionary<string, FirewallChain> chains = [];
        foreach (var line in text.Split('\n'))
        {
            switch (line.Split(' ', 3))
            {
                case ["-P", var chain, var policy]:
                    chains[chain] = new(chain, chain.ToLowerInvariant(), policy == "DROP", []);
                    break;
                case ["-N", var chain]:
                    chains[chain] = new(chain, null, false, []);
                    break;
                case ["-A", var chain, .. var rule]:
                    chains.GetValueOrDefault(chain)?.Rules.Add(string.Concat(rule));
                    break;
            }
        }

        return new(program, name, text, [.. chains.Values]);
    }

    /// <summary>By its policy, or by a rule that names no address, port or interface.</summary>
    public bool DeniesByDefault(FirewallChain chain) =>
        chain.DropsByPolicy || chain.Rules.Exists(rule => IsCatchAll(rule, "DROP", "REJECT"));

    /// <summary>The index of the first rule that denies or logs whatever is left.</summary>
    public int EndOfSpecificRules(FirewallChain chain) =>
        chain.Rules.TakeWhile(rule => !IsCatchAll(rule, "DROP", "REJECT", "LOG")).Count();

    /// <summary>The rules that drop or reject, in a chain and in those that it leads to.</summary>
    public List<string> DenialsOf(FirewallChain chain)
    {
        List<FirewallChain> reached = [chain];
        for (var i = 0; i < reached.Count; i++)
        {
            var words = reached[i].Rules.SelectMany(rule => rule.Split(' ', ',')).ToHashSet();
            reached.AddRange([.. Chains.Where(next => next.Hook is null && words.Contains(next.Name)).Except(reached)]);
        }

        return [.. reached.SelectMany(each => each.Rules).Where(rule => Denial().IsMatch(rule))];
    }

    // The kernel allows no loop of jumps.
    bool IsCatchAll(string rule, params string[] verdicts) =>
        (IsListedByNft ? NftCatchAll() : IptablesCatchAll()).Match(rule).Groups["target"]
            is { Success: true, Value: var target }
        && (
            verdicts.Contains(target.ToUpperInvariant())
            || Chains.Any(chain => chain.Name == target && chain.Rules.Exists(next => IsCatchAll(next, verdicts)))
        );

    [GeneratedRegex(@"\b(drop|reject|DROP|REJECT)\b")]
    private static partial Regex Denial();

    [GeneratedRegex(@"^\tchain (\S+) \{[^\n]*\n(.*?)^\t\}", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex NftChain();

    [GeneratedRegex(
        """^(counter |log |prefix "[^"]*" |meta l4proto \S+ )*((?<target>drop|reject)\b|(jump|goto) (?<target>\S+))"""
    )]
    private static partial Regex NftCatchAll();

    [GeneratedRegex(
        """^(-p (tcp|udp) |-m (tcp|udp|state|conntrack|comment|limit) |--(ct)?state \S*NEW\S* |--limit\S* \S+ |--comment ("[^"]*"|\S+) )*-[jg] (?<target>\S+)"""
    )]
    private static partial Regex IptablesCatchAll();
}
