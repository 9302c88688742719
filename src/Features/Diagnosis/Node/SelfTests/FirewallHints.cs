using Orchestrator.Contracts.Outcomes;
using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeAgent.Networking.Firewall;

namespace Orchestrator.NodeAgent.SelfTests;

/// <summary>Names the chains of other programs that a failed test's packets had to pass.</summary>
static class FirewallHints
{
    /// <param name="hook">Of netfilter, such as "forward".</param>
    public static async Task<TestFailure> AddAsync(
        TestFailure failure,
        NetworkNamespace home,
        string hook,
        CancellationToken cancel
    )
    {
        List<string> found =
        [
            .. from table in await new FirewallReader(home).ReadAsync(cancel)
            where table.Filters(NftFamily.Ipv4)
            from chain in table.Chains
            where chain.Hook == hook && (chain.DropsByPolicy || chain.Rules.Count > 0)
            select table.Describe(chain),
        ];
        return found is []
            ? failure
            : failure with
            {
                Message = $"{failure.Message}; the host's firewall filters this traffic in {string.Join(", ", found)}",
            };
    }
}
