using System.Globalization;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Outcomes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;

namespace Orchestrator.ControlPlane.Risks;

/// <summary>Lists what a machine's public addresses expose: the listeners that it reports, and what objects publish.</summary>
sealed class Exposure(ClusterState state, IEnumerable<OutcomeMessage> outcomes)
{
    /// <summary>Keeps the reply of a hundred machines within gRPC's limit.</summary>
    const int MaxPorts = 400;

    readonly ILookup<string, OutcomeMessage> _reports = outcomes
        .Where(each => each.Check == Checks.Exposure)
        .ToLookup(each => each.Reporter);
    readonly ILookup<string?, Pod> _pods = state
        .All<Pod>(Pod.KindName)
        .Where(pod => !pod.IsTerminal() && !pod.Spec.HostNetwork)
        .ToLookup(pod => pod.Spec.NodeName);

    public void AddTo(MachineRisks machine)
    {
        var report = _reports[machine.Name].ToList();
        var ports = report.Select(ListenerOf).OfType<ExposedPort>().ToList();
        if (state.Find<Node>(Node.KindName, "", machine.Name) is { } node)
        {
            var own = node.Status.InternalIp() ?? "";
            var addresses = report
                .Select(each => (Public: each.Target, Local: each.Message))
                .Append((Public: own, Local: own))
                .Where(each => PublicAddresses.Contains(each.Public))
                .DistinctBy(each => each.Public)
                .ToList();
            var services = state.All<Service>(Service.KindName).ToList();

            // A load balancer's address leads to its Service only.
            var balanced = services
                .Where(each => each.Status.AnnouncedBy is not null)
                .SelectMany(each => each.Status.Addresses)
                .ToHashSet();
            ports.RemoveAll(port => balanced.Contains(port.Address));
            ports.AddRange(
                addresses
                    .Where(each => !balanced.Contains(each.Public))
                    .SelectMany(each =>
                        NodePorts(services, each.Public).Concat(HostPorts(node, each.Public, each.Local))
                    )
            );
            ports.AddRange(
                services
                    .SelectMany(service => OwnAddresses(service, node))
                    .Where(port => PublicAddresses.Contains(port.Address))
            );
        }

        machine.Exposed.AddRange(
            ports.OrderBy(port => port.Address, StringComparer.Ordinal).ThenBy(port => port.Port).Take(MaxPorts)
        );
        machine.ExposureNote =
            ports.Count > MaxPorts
                ? $"only {MaxPorts} of {ports.Count} ports are listed"
                : report.Find(each => each.Target is "")?.Message
                    ?? "it has not reported its listeners: it is down, starting or older than 0.4";
    }

    static ExposedPort? ListenerOf(OutcomeMessage outcome) =>
        (outcome.Target.Split(' '), outcome.Message.Split(' ', 2))
            is ([var address, var protocol, var number], [var verdict, var program])
        && int.TryParse(number, CultureInfo.InvariantCulture, out var port)
            ? new()
            {
                Address = address,
                Protocol = protocol,
                Port = port,
                State = verdict,
                Source = program,
            }
            : null;

    static IEnumerable<ExposedPort> NodePorts(List<Service> services, string address) =>
        from service in services
        where service.Spec.IsOnNodes && service.Spec.Families.Any(family => family == IpFamilies.Of(address))
        from port in service.Spec.Ports
        where port.NodePort > 0
        select Published(service, "node port", address, port.Protocol, port.NodePort ?? 0);

    IEnumerable<ExposedPort> HostPorts(Node node, string address, string local) =>
        from pod in _pods[node.Name]
        let isIpv6 = IpFamilies.Of(address) == IpFamily.IPv6
        where !isIpv6 || pod.Status.PodIps.Count > 1
        from port in pod.Spec.Lasting().SelectMany(container => container.Ports)
        where
            port.HostPort > 0
            && (port.HostIP is null or "" || port.HostIP == local || port.HostIP == (isIpv6 ? "::" : "0.0.0.0"))
        select Published(pod, "host port", address, port.Protocol, port.HostPort ?? 0);

    static IEnumerable<ExposedPort> OwnAddresses(Service service, Node node) =>
        (service.Status.AnnouncedBy == node.Name ? service.Status.Addresses : [])
            .SelectMany(
                _ => service.Spec.Ports,
                (address, port) => Published(service, "load balancer", address, port.Protocol, port.Port)
            )
            .Concat(
                service.Status.ExternalPorts.Select(port =>
                    Published(service, "external IP", port.Ip, port.Protocol, port.Port)
                )
            );

    static ExposedPort Published(Resource owner, string source, string address, PortProtocol protocol, int port) =>
        new()
        {
            Address = address,
            Protocol = $"{protocol}",
            Port = port,
            State = ExposureStates.Forwarded,
            Source = source,
            Kind = owner.Key.Kind,
            Namespace = owner.Namespace,
            Name = owner.Name,
        };
}
