using Orchestrator.Model.Gateways;
using Orchestrator.Model.Schema;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Routes;

/// <summary>
/// Every ingress serves every Gateway. So one that asks for other addresses, or for only some of theirs, serves nothing:
/// its routes may be meant for a private network.
/// </summary>
static class GatewayAddresses
{
    /// <summary>Null if the Gateway is served where it asks to be.</summary>
    public static (string Reason, string Message)? Refusal(ClusterState state, Gateway gateway)
    {
        if (
            gateway.Spec.OtherFields?.GetValueOrDefault("infrastructure") is { } infrastructure
            && infrastructure.Field("parametersRef") is not null
        )
            return (
                "InvalidParameters",
                "infrastructure.parametersRef is not supported and may restrict access, so nothing is served; remove it"
            );
        var asked = gateway.Spec.ExtensionItems("addresses").ToList();
        if (
            asked.Select(each => each.Text("type")).FirstOrDefault(type => type is not (null or "IPAddress")) is
            { } other
        )
            return (
                "UnsupportedAddress",
                $"an address of type {other} is not supported, so nothing is served; remove spec.addresses"
            );

        // One without a value asks for any address.
        var named = asked.Select(each => each.Text("value") ?? "").Where(value => value.Length > 0).ToHashSet();
        return named.Count == 0 || named.SetEquals(IngressAddresses.Configured(state))
            ? null
            : (
                "AddressNotUsable",
                "a Gateway is served at the addresses of all ingresses, and spec.addresses differs from them, so nothing is served; "
                    + "remove it to serve the routes there"
            );
    }
}
