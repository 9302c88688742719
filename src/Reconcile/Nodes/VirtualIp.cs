using System.Text.Json.Nodes;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Nodes;

/// <summary>The virtual IP that a server lists in its record.</summary>
/// <param name="Api">The API at this address, as a URI.</param>
/// <param name="HasIngress">Whether the server also serves sites there.</param>
public sealed record VirtualIp(string Address, string Api, bool HasIngress)
{
    /// <summary>The field of the record.</summary>
    public const string Field = "Vip";

    /// <summary>One for each server that has one.</summary>
    /// <remarks>A copy has none: the address would lead its users to the original.</remarks>
    public static IEnumerable<VirtualIp> All(ClusterState state) =>
        from record in state.Records(ClusterVersion.RecordPrefix)
        let vip = JsonNode.Parse(record.Data)?[Field]
        where vip is not null
        where !state.IsCopy()
        select new VirtualIp($"{vip[nameof(Address)]}", $"{vip[nameof(Api)]}", (bool?)vip[nameof(HasIngress)] == true);
}
