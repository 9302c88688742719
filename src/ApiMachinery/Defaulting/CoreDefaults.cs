using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Decoding;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Services;

namespace Orchestrator.ApiMachinery.Defaulting;

/// <summary>Defaults of the core group, other than those of pods and their controllers.</summary>
static class CoreDefaults
{
    public static Action<TypedObject>? For(string type) =>
        type switch
        {
            "api.core.v1.Service" => Service,
            "api.core.v1.EndpointPort" => port => port.Default("protocol", "TCP"),
            "api.core.v1.Secret" => Secret,
            "api.core.v1.Namespace" => Namespace,
            "api.core.v1.Node" => Node,
            "api.core.v1.LimitRangeItem" => LimitRangeItem,
            "api.core.v1.PersistentVolume" => PersistentVolume,
            "api.core.v1.PersistentVolumeClaim" => claim => claim.Ensure("status").Default("phase", "Pending"),
            "api.core.v1.PersistentVolumeClaimSpec" => spec => spec.Default("volumeMode", "Filesystem"),
            _ => null,
        };

    static void Service(TypedObject service)
    {
        var spec = service.Ensure("spec").DefaultsOf<ServiceSpec>("type", "sessionAffinity");
        if (spec.Text("sessionAffinity") == "None")
            spec.Remove("sessionAffinityConfig");
        else if (spec.Text("sessionAffinity") == "ClientIP")
            spec.Ensure("sessionAffinityConfig").Ensure("clientIP").DefaultsOf<ClientIpConfig>();
        foreach (var port in spec.Elements("ports"))
            port.DefaultTo("targetPort", port["port"]);

        var type = spec.Text("type");
        if (type is "NodePort" or "LoadBalancer" || (type == "ClusterIP" && spec.Has("externalIPs")))
            spec.DefaultsOf<ServiceSpec>("externalTrafficPolicy");
        if (type is "ClusterIP" or "NodePort" or "LoadBalancer")
            spec.DefaultsOf<ServiceSpec>("internalTrafficPolicy");
        if (type != "LoadBalancer")
            return;
        spec.Default("allocateLoadBalancerNodePorts", true);
        foreach (
            var ingress in service
                .Ensure("status")
                .Ensure("loadBalancer")
                .Elements("ingress")
                .Where(each => each.Has("ip"))
        )
            ingress.Default("ipMode", "VIP");
    }

    static void Secret(TypedObject secret)
    {
        secret.DefaultsOf<Secret>();
        if (secret["stringData"] is not JsonObject texts)
            return;
        secret.Merge("data", texts.Select(each => KeyValuePair.Create(each.Key, Encode(each.Value))), overwrite: true);
        secret.Remove("stringData");

        static JsonNode? Encode(JsonNode? text) =>
            Convert.ToBase64String(Encoding.UTF8.GetBytes(JsonScalars.AsText(text) ?? ""));
    }

    static void Namespace(TypedObject @namespace)
    {
        @namespace.Ensure("status").Default("phase", "Active");
        var metadata = @namespace.Ensure("metadata");
        if (metadata.Has("name"))
            metadata.Merge("labels", [new("kubernetes.io/metadata.name", metadata["name"])], overwrite: true);
    }

    static void Node(TypedObject node)
    {
        var status = node.Ensure("status");
        status.DefaultTo("allocatable", status["capacity"]);

        // The singular field wins, because older clients know only that one.
        var spec = node.Ensure("spec");
        var first = JsonScalars.AsText((spec["podCIDRs"] as JsonArray)?.FirstOrDefault()) ?? "";
        if (spec.Has("podCIDR") && spec.Text("podCIDR") != first)
            spec.Put("podCIDRs", new JsonArray(spec.Text("podCIDR")));
        else if (first.Length > 0)
            spec.Default("podCIDR", first);
    }

    static void LimitRangeItem(TypedObject item)
    {
        if (item.Text("type") != "Container")
            return;
        item.Merge("default", item["max"]?.AsObject());
        item.Merge("defaultRequest", item["default"]?.AsObject());
        item.Merge("defaultRequest", item["min"]?.AsObject());
    }

    static void PersistentVolume(TypedObject volume)
    {
        volume.Ensure("spec").Default("persistentVolumeReclaimPolicy", "Retain").Default("volumeMode", "Filesystem");
        volume.Ensure("status").Default("phase", "Pending");
    }
}
