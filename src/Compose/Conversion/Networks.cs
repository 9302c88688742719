using System.Text.Json.Nodes;
using Orchestrator.Compose.Syntax;
using Orchestrator.Model.Policies;

namespace Orchestrator.Compose.Conversion;

/// <summary>Converts networks to NetworkPolicies: a service is reached from its networks and at its published ports.</summary>
static class Networks
{
    const string LabelPrefix = "network.compose.orchestrator/";

    public static void Convert(PodDraft pod, IReadOnlyList<PublishedPort> published)
    {
        var mode = pod.Source["network_mode"];
        if (mode.Text == "host")
        {
            pod.Spec.Set(("hostNetwork", true), ("dnsPolicy", "ClusterFirstWithHostNet"));
            return;
        }

        // With a VPN container's network, it would otherwise connect to the internet directly.
        if (mode.Text is not (null or "none" or "bridge" or "default") && pod.Service.NetworkOwner is null)
            mode.Error("only host, none, bridge and service:NAME are supported");
        var networks = pod.Source["networks"].Entries.Select(each => pod.Project.Root["networks"][each.Name]).ToList();
        foreach (var network in networks)
        {
            pod.Labels[LabelOf(network)] = "true";
            Check(network);
        }

        // A file without networks asks for no isolation between its services, so it leaves room for debugging pods.
        var isPlain =
            networks is [{ Name: "default" } only]
            && pod.Project.Root["networks"].Node.Entries().Count == 1
            && !IsShared(only)
            && !only["internal"].IsTrue;
        var isInternal =
            mode.Text == "none"
            || pod.Service.NetworkOwner is not null
            || (networks.Count > 0 && networks.TrueForAll(each => each["internal"].IsTrue));
        var ports = isInternal ? [] : published.DistinctBy(each => (each.Target, each.Protocol));
        if (isInternal && mode.Text is null && published.Count > 0)
            pod.Source["ports"].Warn("has no effect on other machines: all networks of the service are internal");
        var spec = Json.Object(
            ("podSelector", Json.Selector(pod.Project.LabelsOf(pod.Service))),
            ("policyTypes", isInternal ? Json.Strings("Ingress", "Egress") : Json.Strings("Ingress")),
            (
                "ingress",
                Json.List(
                    Json.Object(("from", Peers())),
                    Json.Object(
                        (
                            "ports",
                            Json.List(
                                ports.Select(each => Json.Object(("port", each.Target), ("protocol", each.Protocol)))
                            )
                        )
                    )
                )
            ),
            ("egress", isInternal ? Json.List(Json.Object(("to", Peers()))) : null)
        );
        pod.Project.Manifests.Add(
            NetworkPolicy.KindName,
            pod.Service.ObjectName,
            pod.Source,
            pod.Service.Name,
            Json.Object(("spec", spec))
        );

        JsonArray? Peers() =>
            isPlain
                ? Json.List(Json.Object(("podSelector", new JsonObject())))
                : Json.List(
                    networks.Select(each =>
                        Json.Object(
                            ("podSelector", Json.Selector(KeyValuePair.Create(LabelOf(each), "true"))),
                            ("namespaceSelector", IsShared(each) ? new JsonObject() : null)
                        )
                    )
                );

        // Other projects can join one that has a name of its own.
        bool IsShared(Setting network) => network["name"].Text != $"{pod.Project.Name}_{network.Name}";
    }

    static string LabelOf(Setting network) =>
        LabelPrefix + ComposeNames.LabelValue(network["name"].Text ?? network.Name);

    static void Check(Setting network)
    {
        network["labels"].Accept();
        network["attachable"].Accept(); // any pod with the network's label is on it
        if (network["external"].IsTrue)
            network.Warn("connects projects that name the same network; their services are found as SERVICE.PROJECT");
        if (network["driver"] is { Text: not (null or "bridge" or "overlay" or "default") } driver)
            driver.Warn("has no effect: all services are on the pod network");
        foreach (var option in network["driver_opts"].Entries)
        {
            var restricts = option.Name.Split('.')[^1] switch
            {
                "encrypted" => !option.IsFalse,
                "enable_icc" or "enable_ip_masquerade" => option.IsFalse,
                "host_binding_ipv4" => option.Text != "0.0.0.0",
                _ => false,
            };
            if (restricts)
                option.Error("this restriction is not supported; remove it to run without");
            else
                option.Warn("has no effect: all services are on the pod network");
        }
    }
}
