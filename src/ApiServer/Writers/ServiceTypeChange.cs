using System.Text.Json.Nodes;

namespace Orchestrator.ApiServer.Writers;

/// <summary>
/// A client that changes a Service's type does not clear what the server set for the old type, so the server does. A
/// value that the client changed in the same write stays, and validation rejects it.
/// </summary>
static class ServiceTypeChange
{
    public static void DropStaleFields(JsonObject before, JsonObject after)
    {
        if ((before["spec"], after["spec"]) is not (JsonObject old, JsonObject spec))
            return;
        var (oldType, type) = ((string?)old["type"], (string?)spec["type"]);
        if (oldType == type)
            return;
        if (type == "ExternalName")
            Drop("clusterIP", "clusterIPs", "ipFamilies", "ipFamilyPolicy", "internalTrafficPolicy");
        if (oldType == "LoadBalancer")
            Drop("allocateLoadBalancerNodePorts", "healthCheckNodePort", "loadBalancerClass");
        if (type is "NodePort" or "LoadBalancer")
            return;
        if (spec["externalIPs"] is null)
            Drop("externalTrafficPolicy");
        var allocated = PortsOf(old).Select(port => $"{port["nodePort"]}").ToHashSet();
        foreach (var port in PortsOf(spec).Where(port => allocated.Contains($"{port["nodePort"]}")))
            port.Remove("nodePort");

        void Drop(params string[] fields)
        {
            foreach (var field in fields.Where(field => JsonNode.DeepEquals(old[field], spec[field])))
                spec.Remove(field);
        }
    }

    static IEnumerable<JsonObject> PortsOf(JsonObject spec) => (spec["ports"] as JsonArray ?? []).OfType<JsonObject>();
}
