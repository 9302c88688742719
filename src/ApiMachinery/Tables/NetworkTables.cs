using static Orchestrator.ApiMachinery.Tables.Columns;

namespace Orchestrator.ApiMachinery.Tables;

/// <summary>Upstream's tables of Services, endpoints and routes.</summary>
static class NetworkTables
{
    static readonly string[] ParentFields = ["namespace", "name"];

    public static BuiltInColumn[]? Of(string kind) =>
        kind switch
        {
            "Service" =>
            [
                Name,
                Text("Type", "spec.type"),
                Text("Cluster-IP", "spec.clusterIP", None),
                new("External-IP", row => ExternalAddresses(row)),
                new("Port(s)", row => row.Items("spec.ports").Select(Port).Joined().Or(None)),
                Age,
                .. Wide(Labels("Selector", "spec.selector")),
            ],
            "Endpoints" => [Name, new("Endpoints", row => row.Has("subsets") ? Endpoints(row).Abridged() : None), Age],
            "EndpointSlice" =>
            [
                Name,
                Text("AddressType", "addressType"),
                new("Ports", row =>
                    row.Items("ports").Select(each => each["port"].Or(each["name"])).Abridged().Or(Unset)
                ),
                new("Endpoints", row =>
                    row.Items("endpoints").SelectMany(each => each.Strings("addresses")).Abridged().Or(Unset)
                ),
                Age,
            ],
            "Ingress" =>
            [
                Name,
                Text("Class", "spec.ingressClassName", None),
                new("Hosts", row => Hosts(row)),
                new("Address", row => Balancers(row).Joined()),
                new("Ports", row => row.Has("spec.tls") ? "80, 443" : "80"),
                Age,
            ],
            "IngressClass" =>
            [
                Name,
                Text("Controller", "spec.controller"),
                new("Parameters", row => Parameters(row.At("spec.parameters"))),
                Age,
            ],
            "NetworkPolicy" => [Name, Selector("Pod-Selector", "spec.podSelector"), Age],
            "IPAddress" => [Name, new("ParentRef", row => Parent(row.At("spec.parentRef")))],
            "ServiceCIDR" => [Name, new("CIDRs", row => row.Strings("spec.cidrs").Joined()), Age],
            _ => null,
        };

    static string Port(TableSource port) =>
        $"{port["port"]}{(port.Has("nodePort") ? ":" : "")}{port["nodePort"]}/{port["protocol"]}";

    static IEnumerable<string> Balancers(TableSource row) =>
        row.Items("status.loadBalancer.ingress")
            .Select(each => each["ip"].Or(each["hostname"]))
            .Distinct()
            .Order(StringComparer.Ordinal);

    static string ExternalAddresses(TableSource service) =>
        service["spec.type"] switch
        {
            "ExternalName" => service["spec.externalName"],
            "LoadBalancer" => Balancers(service).Concat(service.Strings("spec.externalIPs")).Joined().Or("<pending>"),
            _ => service.Strings("spec.externalIPs").Joined().Or(None),
        };

    static IEnumerable<string> Endpoints(TableSource row) =>
        from subset in row.Items("subsets")
        from port in subset.Each("ports", "port").DefaultIfEmpty()
        from ip in subset.Each("addresses", "ip")
        select port is null ? ip
        : ip.Contains(':', StringComparison.Ordinal) ? $"[{ip}]:{port}"
        : $"{ip}:{port}";

    // Rules without a host are not shown, but count among the "more" once any rule follows the third host.
    static string Hosts(TableSource ingress)
    {
        var hosts = ingress.Each("spec.rules", "host").ToList();
        return hosts.SkipLast(1).Count(each => each.Length > 0) < 3
            ? hosts.Joined().Or("*")
            : hosts.OrderBy(each => each.Length == 0).Abridged();
    }

    static string Parameters(TableSource reference) =>
        reference.Json is null ? None : $"{Qualified(reference["kind"], reference["apiGroup"])}/{reference["name"]}";

    static string Parent(TableSource parent) =>
        ParentFields
            .Select(each => parent[each])
            .Prepend(Qualified(parent["resource"], parent["group"]).ToLowerInvariant())
            .Joined("/")
            .Or(None);
}
