namespace Orchestrator.NodeAgent.Networking.Firewall;

/// <summary>What a rule matches, as each program prints it.</summary>
sealed record FirewallRule(string Iptables, string Nft)
{
    /// <summary>What pods need in a chain of this hook.</summary>
    public static FirewallRule[] ForPods(string? hook, AddressRange pods, string bridge)
    {
        var ip = NftFamily.Of(pods.First).Word;
        FirewallRule from = new($"-s {pods}", $"{ip} saddr {pods}"),
            to = new($"-d {pods}", $"{ip} daddr {pods}");
        return hook switch
        {
            "forward" => [from, to],
            "output" => [to],

            // A pod's address alone could be forged from outside.
            "input" =>
            [
                new($"-i {bridge}", $"iifname \"{bridge}\""),
                new($"{from.Iptables} {to.Iptables}", $"{from.Nft} {to.Nft}"),
            ],
            _ => [],
        };
    }
}
