namespace Orchestrator.ApiMachinery.Registry;

/// <summary>Warnings for the built-in kinds that are stored but that nothing acts on.</summary>
static class NoEffectWarnings
{
    public static string? For(string kind) => Consequence(kind) is { } text ? $"{kind} is stored but {text}" : null;

    static string? Consequence(string kind) =>
        kind switch
        {
            "FlowSchema" or "PriorityLevelConfiguration" =>
                "not enforced: requests are not prioritized or limited by it",
            "DeviceClass" or "ResourceClaim" or "ResourceClaimTemplate" or "ResourceSlice" =>
                "has no effect: dynamic resource allocation is not supported",
            "IPAddress" or "ServiceCIDR" => "has no effect: Service addresses are not allocated from it",
            _ => null,
        };
}
