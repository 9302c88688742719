using System.Text.Json.Nodes;
using Orchestrator.Compose.Syntax;
using Orchestrator.Model.Services;

namespace Orchestrator.Compose.Conversion;

/// <summary>
/// Converts <c>ports</c>. One pod takes a port of its node, as in Compose. Replicas share a Service, which listens at
/// every node's address like Swarm's routing mesh.
/// </summary>
sealed class PublishedPorts(PodDraft pod)
{
    /// <summary>Refused even while nothing listens there.</summary>
    static readonly Dictionary<(int, string), string> Reserved = new()
    {
        [(22, "TCP")] = "SSH",
        [(6440, "TCP")] = "the cluster's API",
        [(6441, "TCP")] = "the cluster's store",
        [(6442, "TCP")] = "the cluster's sessions",
        [(6443, "TCP")] = "the cluster's health checks",
        [(4789, "UDP")] = "the pod network",
    };

    readonly HashSet<(int, string)> _declared = [];

    public IReadOnlyList<PublishedPort> All { get; } =
    [
        .. pod.Source["ports"]
            .Items.Select(Read)
            .OfType<PublishedPort>()
            .Where(port => port.Published is not (80 or 443) || !TraefikLabels.IsReplaced(pod.Service)),
    ];

    /// <summary>Whether a second pod on the same node would not start.</summary>
    public bool TakesNodePorts => pod.Source["network_mode"].Text == "host" || All.Any(IsHostPort);

    public void Convert()
    {
        pod.Source["expose"].Accept(); // every port is open to the service's networks
        if (All.Count > 0 && pod.Source["network_mode"].Text is "host" or "none")
        {
            pod.Source["ports"].Warn("has no effect with this network_mode");
            return;
        }

        foreach (var port in All.Where(each => Reserved.ContainsKey((each.Published ?? 0, each.Protocol))))
            port.Source.Error(
                $"port {port.Published} of the nodes is for {Reserved[(port.Published!.Value, port.Protocol)]}; publish another one"
            );
        foreach (var port in All.Where(each => each is { HostIp: not null, Published: null }))
            port.Source.Error("with an IP address, the published port has to be named");
        if (pod.Service.Replicas > 1 && All.FirstOrDefault(IsHostPort) is { } taken)
            taken.Source.Warn("each replica takes this port of its node, so each needs a node of its own");
        pod.Container.Set(("ports", Json.List(All.SelectMany(ContainerPorts).ToList())));
        AddService();
    }

    /// <summary>Reports a port that two services publish.</summary>
    public static void CheckConflicts(IEnumerable<PublishedPort> ports)
    {
        foreach (
            var same in ports
                .Where(each => each is { Published: not null, IsHostMode: false })
                .GroupBy(each => (each.Published, each.Protocol, each.HostIp))
        )
        {
            if (
                same.FirstOrDefault(each =>
                    each.Source.Path.Split(".ports[")[0] != same.First().Source.Path.Split(".ports[")[0]
                    || each.Target != same.First().Target
                ) is
                { } second
            )
                second.Source.Error($"port {second.Published} is also published at {same.First().Source.Place}");
        }
    }

    bool IsHostPort(PublishedPort port) =>
        port.Published is not null
        && (
            port.HostIp is not null
            || port.IsHostMode
            || pod.Service.IsGlobal
            || (pod.Service.Replicas <= 1 && pod.Service.Deploy["update_config"]["order"].Text != "start-first")
        );

    IEnumerable<JsonNode?> ContainerPorts(PublishedPort port)
    {
        var isFirst = _declared.Add((port.Target, port.Protocol));
        if (!IsHostPort(port))
            return isFirst ? [Entry(null, null)] : [];
        // A host port is not open on 127.0.0.1 unless it says so. kubectl can't merge the two entries, so printed
        // manifests have only the first.
        return
        [
            Entry(port.Published, port.HostIp),
            port.HostIp is null && pod.Project.Target.Cluster is not null ? Entry(port.Published, "127.0.0.1") : null,
        ];

        JsonObject? Entry(int? hostPort, string? hostIp) =>
            Json.Object(
                ("containerPort", port.Target),
                ("hostPort", hostPort),
                ("hostIP", hostIp),
                ("protocol", port.Protocol)
            );
    }

    void AddService()
    {
        var cluster = pod.Project.Target.Cluster;
        var addresses = cluster is { MayUseNodeAddresses: true }
            ? cluster
                .Nodes.Select(node => node.Status.InternalIp())
                .OfType<string>()
                .Where(each => !each.StartsWith("127.", StringComparison.Ordinal))
                .Order(StringComparer.Ordinal)
                .ToList()
            : [];
        var meshed = All.Where(each =>
                each is { Published: not null, HostIp: null }
                && (!IsHostPort(each) || (!each.IsHostMode && addresses.Count > 1))
            )
            .ToList();
        var replicated = meshed.Find(each => !IsHostPort(each));
        if (replicated is not null && addresses.Count == 0)
            replicated.Source.Warn(
                "replicas can't share a port of a node, so this is a LoadBalancer Service; `orch compose ps` shows its address"
            );
        Add("published", meshed, replicated is not null && addresses.Count == 0 ? "LoadBalancer" : null, addresses);
        Add("nodeports", [.. All.Where(each => each is { Published: null, HostIp: null })], "NodePort", []);
    }

    void Add(string suffix, List<PublishedPort> ports, string? type, List<string> addresses)
    {
        if (ports.Count == 0)
            return;
        var entries = ports
            .Select(each => (each.Target, each.Protocol, Port: each.Published ?? each.Target))
            .DistinctBy(each => (each.Port, each.Protocol))
            .Select(each =>
                Json.Object(
                    ("name", $"{each.Protocol.ToLowerInvariant()}-{each.Port}"),
                    ("port", each.Port),
                    ("targetPort", each.Target),
                    ("protocol", each.Protocol)
                )
            );
        var spec = Json.Object(
            ("type", type ?? "ClusterIP"),
            ("selector", Json.Map(pod.Project.LabelsOf(pod.Service))),
            ("ports", Json.List(entries)),
            ("externalIPs", Json.Strings(addresses))
        );
        pod.Project.Manifests.Add(
            Service.KindName,
            $"{pod.Service.ObjectName}-{suffix}",
            pod.Source["ports"],
            pod.Service.Name,
            Json.Object(("spec", spec))
        );
    }

    static PublishedPort? Read(Setting port)
    {
        port.Accept(); // name and app_protocol only describe it
        var (address, protocol) = (port["host_ip"].Text, port["protocol"].Text?.ToUpperInvariant() ?? "TCP");
        var published = port["published"].Text is { } text ? PortSyntax.Range(text) : (0, 1);
        if (address is not null && !PortSyntax.IsAddress(address))
            port["host_ip"].Error("is not an IP address");
        else if (published is null || port["target"].Integer is not (> 0 and <= ushort.MaxValue))
            port.Error("ports go from 1 to 65535");
        else if (protocol is not ("TCP" or "UDP" or "SCTP"))
            port["protocol"].Error("must be tcp, udp or sctp");
        else
            return new(
                port,
                (int)port["target"].Integer!.Value,
                published.Value.First is > 0 and var first ? first : null,
                protocol,
                address is "0.0.0.0" or "::" ? null : address,
                port["mode"].Text == "host"
            );
        return null;
    }
}

/// <param name="Published">Null for any. Of a range, the first is taken.</param>
/// <param name="HostIp">Null for all addresses.</param>
sealed record PublishedPort(
    Setting Source,
    int Target,
    int? Published,
    string Protocol,
    string? HostIp,
    bool IsHostMode
);
