using System.Net;
using ARSoft.Tools.Net;
using ARSoft.Tools.Net.Dns;
using Orchestrator.Model.Services;

namespace Orchestrator.NodeAgent.Networking.Names;

/// <summary>
/// The names of the cluster at one moment: services, the pods behind headless ones, pods by their address, and the way back from addresses.
/// Source: Kubernetes "DNS-Based Service Discovery" specification, 1.1.0.
/// </summary>
/// <param name="ipv6">The cluster's IPv6 addresses; null where it has none.</param>
sealed class ClusterNames(NetworkObjects services, AddressRange podRange, Ipv6Plan? ipv6 = null)
{
    /// <summary>How long an answer may be kept, in seconds: as long as a pod that goes away is asked to keep answering.</summary>
    public const int Ttl = 5;

    const int Weight = 100;

    static readonly DomainName Zone = DomainName.Parse(ServiceNetwork.Domain);
    static readonly DomainName ReverseZone = DomainName.Parse("in-addr.arpa");
    static readonly DomainName Ipv6ReverseZone = DomainName.Parse("ip6.arpa");
    static readonly AddressRange ServiceRange = new(ServiceNetwork.Range.BaseAddress, ServiceNetwork.Range.PrefixLength);

    readonly Lazy<HashSet<string>> _namespaces = new(() => [.. services.All.Keys.Select(name => name.Namespace)]);
    readonly Lazy<ProjectNames> _projects = new(() => new(services));
    readonly Lazy<Dictionary<IPAddress, DomainName>> _back = new(() => Back(services));
    readonly Lazy<ILookup<ServiceName, KnownService>> _aliases = new(() => services.All
        .Where(each => each.Value.Service?.Metadata.Annotations.ContainsKey(ServiceAliases.Annotation) == true)
        .OrderBy(each => each.Key.Name, StringComparer.Ordinal)
        .SelectMany(each => ServiceAliases.Of(each.Value.Service!), (each, alias) => (each.Key, each.Value, alias))
        .ToLookup(each => each.Key with { Name = each.alias }, each => each.Value));

    /// <summary>What says that the cluster's zone is ours, and how long "there is none" may be kept.</summary>
    public static SoaRecord Authority { get; } = new(Zone, Ttl, DomainName.Parse("dns." + ServiceNetwork.Domain), DomainName.Parse("hostmaster." + ServiceNetwork.Domain), 1, 7200, 1800, 86400, Ttl);

    /// <summary>With Docker's names for a pod of a Compose project. Resolvers such as nginx's apply no search domain.</summary>
    /// <returns>Null for a name that is not the cluster's.</returns>
    public NameAnswer? Answer(DomainName name, RecordType type, DnsClient? client)
    {
        var answer = Answer(name, type);
        if (client is not { Project.Length: > 0 } || answer is { Code: not ReturnCode.NxDomain }) return answer;
        var (text, search) = (string.Join('.', name.Labels), $".{client.Namespace}.svc.{ServiceNetwork.Domain}");
        if (text.EndsWith(search, StringComparison.OrdinalIgnoreCase)) text = text[..^search.Length];
        else if (answer is not null || type is not (RecordType.A or RecordType.Aaaa)) return answer; // a mail server's name keeps its public MX and TXT
        return _projects.Value.Resolve(text, client) is { } addresses ? Addresses(name, type, addresses) : answer;
    }

    /// <returns>Null for a name that is not the cluster's.</returns>
    public NameAnswer? Answer(DomainName name, RecordType type)
    {
        if (name.IsEqualOrSubDomainOf(ReverseZone) || name.IsEqualOrSubDomainOf(Ipv6ReverseZone)) return AddressOf(name) is { } address && IsOurs(address) ? Named(name, type, address) : null;
        if (!name.IsEqualOrSubDomainOf(Zone)) return null;
        var labels = name.Labels[..(name.LabelCount - Zone.LabelCount)].Select(label => label.ToLowerInvariant()).ToArray();
        var answer = labels switch
        {
            [] => type == RecordType.Soa ? NameAnswer.Of(Authority) : NameAnswer.Nothing,
            ["dns-version"] => type == RecordType.Txt ? NameAnswer.Of(new TxtRecord(name, Ttl, "1.1.0")) : NameAnswer.Nothing,
            ["svc"] or ["pod"] => NameAnswer.Nothing,
            [var home, "svc" or "pod"] => _namespaces.Value.Contains(home) ? NameAnswer.Nothing : NameAnswer.NoSuchName,
            [var address, var home, "pod"] => Pod(name, type, address, home),
            [.. var below, var service, var home, "svc"] when services.Of(new ServiceName(home, service)) is { Service: { } found } known => Below(name, type, below, found, known),
            _ => NameAnswer.NoSuchName,
        };
        return answer.Code == ReturnCode.NxDomain && labels is [.. var alias, var space, "svc"]
            ? Aliased(name, type, new ServiceName(space, string.Join('.', alias))) ?? answer
            : answer;
    }

    /// <summary>The addresses of all services that have this alias; null if none has.</summary>
    NameAnswer? Aliased(DomainName name, RecordType type, ServiceName alias) => _aliases.Value.Contains(alias)
        ? Addresses(name, type, _aliases.Value[alias].SelectMany(known => AddressesOf(known.Service!, known)))
        : null;

    static IEnumerable<string> AddressesOf(Service service, KnownService known) =>
        service.Spec.HasAddress ? service.Spec.Addresses : Ready(known).SelectMany(each => each.Endpoint.Addresses);

    static NameAnswer Below(DomainName name, RecordType type, string[] below, Service service, KnownService known)
    {
        var full = FullName(service);
        if (service.Spec.Type == ServiceType.ExternalName) return below is [] && DomainName.TryParse(service.Spec.ExternalName ?? "", out var other) ? NameAnswer.Of(new CNameRecord(name, Ttl, other!)) : NameAnswer.NoSuchName;
        return below switch
        {
            [] => type switch
            {
                RecordType.A or RecordType.Aaaa or RecordType.Any => Addresses(name, type, AddressesOf(service, known)),
                RecordType.Srv => Ports(name, full, service, known, static _ => true),
                _ => NameAnswer.Nothing,
            },
            [['_', .. var port], ['_', .. var protocol]] =>
                Ports(name, full, service, known, each => string.Equals(each.Name, port, StringComparison.OrdinalIgnoreCase) && string.Equals(each.Protocol, protocol, StringComparison.OrdinalIgnoreCase)) is { Records.Count: > 0 } found
                    ? type is RecordType.Srv or RecordType.Any ? found : NameAnswer.Nothing
                    : NameAnswer.NoSuchName,
            [['_', .. var protocol]] => service.Spec.Ports.Any(port => string.Equals(port.Protocol.ToString(), protocol, StringComparison.OrdinalIgnoreCase)) ? NameAnswer.Nothing : NameAnswer.NoSuchName,
            [var host] when service.Spec.IsHeadless => Host(name, type, host, known),
            _ => NameAnswer.NoSuchName,
        };
    }

    static NameAnswer Host(DomainName name, RecordType type, string host, KnownService known)
    {
        var addresses = Ready(known).Where(each => HostOf(each.Endpoint) == host).SelectMany(each => each.Endpoint.Addresses).ToList();
        return addresses.Count == 0 ? NameAnswer.NoSuchName : Addresses(name, type, addresses);
    }

    // Of the family that is asked for.
    static NameAnswer Addresses(DomainName name, RecordType type, IEnumerable<string> addresses) =>
        NameAnswer.Of([.. addresses.Distinct().Select(address => Address(name, address)).Where(record => type == RecordType.Any || record.RecordType == type)]);

    static NameAnswer Ports(DomainName name, DomainName full, Service service, KnownService known, Func<(string? Name, string Protocol), bool> wanted)
    {
        List<(DomainName Target, string Address, int Port)> found = service.Spec.HasAddress
            ? [.. from port in service.Spec.Ports where wanted((port.Name, port.Protocol.ToString())) from address in service.Spec.Addresses select (full, address, port.Port)]
            : [.. from each in Ready(known)
                  from port in each.Slice.RoutedPorts()
                  where wanted((port.Name, port.Protocol.ToString()))
                  select (DomainName.Parse(HostOf(each.Endpoint)) + full, each.Endpoint.Addresses[0], port.Port)];
        return new NameAnswer(ReturnCode.NoError, [.. found.Select(each => (each.Target, each.Port)).Distinct().Select(each => new SrvRecord(name, Ttl, 0, Weight, (ushort)each.Port, each.Target))],
            [.. found.Select(each => (each.Target, each.Address)).Distinct().Select(each => Address(each.Target, each.Address))]);
    }

    // Whoever asks names the address, and so gets nothing that it did not know; but the answer has to be about a pod.
    NameAnswer Pod(DomainName name, RecordType type, string dashed, string home)
    {
        var isIpv4 = dashed.Count(each => each == '-') == 3 && !dashed.Contains("--", StringComparison.Ordinal) && dashed.All(each => each is '-' or (>= '0' and <= '9'));
        if (!IPAddress.TryParse(dashed.Replace('-', isIpv4 ? '.' : ':'), out var address) || !(podRange.OffsetOf(address) is not null || IsIpv6Pod(address)) || !_namespaces.Value.Contains(home)) return NameAnswer.NoSuchName;
        return Addresses(name, type, [address.ToString()]);
    }

    NameAnswer Named(DomainName name, RecordType type, IPAddress address) =>
        !_back.Value.TryGetValue(address, out var named) ? NameAnswer.NoSuchName
        : type is RecordType.Ptr or RecordType.Any ? NameAnswer.Of(new PtrRecord(name, Ttl, named)) : NameAnswer.Nothing;

    bool IsOurs(IPAddress address) => podRange.OffsetOf(address) is not null || ServiceRange.OffsetOf(address) is not null || ipv6?.Prefix.Contains(address) == true;

    bool IsIpv6Pod(IPAddress address) => ipv6 is not null && ipv6.Prefix.Contains(address) && !ipv6.Services.Contains(address);

    static Dictionary<IPAddress, DomainName> Back(NetworkObjects services)
    {
        Dictionary<IPAddress, DomainName> back = [];
        foreach (var known in services.All.OrderBy(each => each.Key.Namespace, StringComparer.Ordinal).ThenBy(each => each.Key.Name, StringComparer.Ordinal).Select(each => each.Value))
        {
            if (known.Service is not { } service) continue;
            var full = FullName(service);
            foreach (var own in service.Spec.Addresses) back.TryAdd(IPAddress.Parse(own), full);
            if (!service.Spec.IsHeadless) continue;
            foreach (var (_, endpoint) in Ready(known))
            {
                if (IPAddress.TryParse(endpoint.Addresses[0], out var address)) back.TryAdd(address, DomainName.Parse(HostOf(endpoint)) + full);
            }
        }

        return back;
    }

    static IEnumerable<(EndpointSlice Slice, Endpoint Endpoint)> Ready(KnownService known) =>
        known.Slices.OrderBy(each => each.Key, StringComparer.Ordinal).SelectMany(each => each.Value.Endpoints.Where(Reconcile.Services.EndpointSliceReconciler.IsReady).Select(endpoint => (each.Value, endpoint)));

    // One without a name of its own is known by its address.
    static string HostOf(Endpoint endpoint) => endpoint.Hostname ?? endpoint.Addresses[0].Replace('.', '-').Replace(':', '-');

    static DomainName FullName(Service service) => DomainName.Parse($"{service.Name}.{service.Namespace}.svc.{ServiceNetwork.Domain}");

    static DnsRecordBase Address(DomainName name, string address) =>
        IpFamilies.Of(address) == IpFamily.IPv6 ? new AaaaRecord(name, Ttl, IPAddress.Parse(address)) : new ARecord(name, Ttl, IPAddress.Parse(address));

    // RFC 1035, section 3.5, and RFC 3596, section 2.5: the digits of IPv6 one by one.
    static IPAddress? AddressOf(DomainName reverse)
    {
        const int Digits = 32;
        if (reverse.Labels is [var d, var c, var b, var a, _, _]) return IPAddress.TryParse($"{a}.{b}.{c}.{d}", out var ipv4) ? ipv4 : null;
        if (reverse.LabelCount != Digits + Ipv6ReverseZone.LabelCount || reverse.Labels.Take(Digits).Any(label => label is not [(>= '0' and <= '9') or (>= 'a' and <= 'f') or (>= 'A' and <= 'F')])) return null;
        return new IPAddress(Convert.FromHexString(string.Concat(reverse.Labels.Take(Digits).Reverse())));
    }
}
