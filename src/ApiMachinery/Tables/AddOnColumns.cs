using System.Text.Json.Nodes;
using Orchestrator.Model.Meta;

namespace Orchestrator.ApiMachinery.Tables;

/// <summary>The columns that the CRDs of cert-manager, the Gateway API and MetalLB give their kinds.</summary>
static class AddOnColumns
{
    /// <summary>Those between name and age; null for any other kind.</summary>
    public static IReadOnlyList<Column>? Of(string storageName) =>
        storageName switch
        {
            "Certificate.cert-manager.io" =>
            [
                Condition("READY", "Ready"),
                Spec("SECRET", "secretName"),
                Wide(Spec("ISSUER", "issuerRef", "name")),
                Wide(Condition("STATUS", "Ready", "message")),
            ],
            "Issuer.cert-manager.io" or Model.Certificates.ClusterIssuer.KindName =>
            [
                Condition("READY", "Ready"),
                Wide(Condition("STATUS", "Ready", "message")),
            ],
            "GatewayClass.gateway.networking.k8s.io" =>
            [
                Spec("CONTROLLER", "controllerName"),
                Condition("ACCEPTED", "Accepted"),
            ],
            Model.Gateways.GrpcRoutes.StorageName => [Spec("HOSTNAMES", "hostnames")],
            "L2Advertisement.metallb.io" =>
            [
                Spec("IPADDRESSPOOLS", "ipAddressPools"),
                Spec("IPADDRESSPOOL SELECTORS", "ipAddressPoolSelectors"),
                Spec("INTERFACES", "interfaces"),
            ],
            _ => null,
        };

    static Column Wide(Column column) => column with { Wide = true };

    static Column Spec(string name, params string[] path) =>
        new(name, (resource, _) =>
            At(resource, ["spec", .. path]) is var value && value is JsonArray ? value.ToJsonString() : $"{value}"
        );

    static Column Condition(string name, string type, string field = "status") =>
        new(name, (resource, _) =>
            (At(resource, "status", "conditions") as JsonArray)
                ?.OfType<JsonObject>()
                .FirstOrDefault(each => $"{each["type"]}" == type)
                ?[field]?.ToString()
            ?? ""
        );

    static JsonNode? At(Resource resource, params string[] path) =>
        path.Aggregate((JsonNode?)SourceForm.JsonOf(resource), (node, name) => (node as JsonObject)?[name]);
}
