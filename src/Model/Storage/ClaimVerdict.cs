using Orchestrator.Model.Meta;

namespace Orchestrator.Model.Storage;

/// <summary>That the <see cref="ClaimGate"/> is closed. It is never stored: a node gets it among the objects that its pods refer to.</summary>
/// <param name="Reason">To follow "claim NAME".</param>
public sealed record ClaimVerdict(ResourceKey Claim, string Reason)
{
    /// <summary>Null if pods may start.</summary>
    public static ClaimVerdict? Find(Func<ResourceKey, Resource?> find, ResourceKey claim) =>
        find(new(Record.KindName, "", NameFor(claim))) is Record record ? new(claim, record.Data) : null;

    public Record ToRecord() =>
        new()
        {
            Metadata = new() { Name = NameFor(Claim) },
            Data = Reason,
        };

    static string NameFor(ResourceKey claim) => $"claim-verdict/{claim.Namespace}/{claim.Name}";
}
