using System.Text;
using ARSoft.Tools.Net;
using ARSoft.Tools.Net.Dns;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeAgent.Networking.Names;
using Orchestrator.Testing;

namespace Orchestrator.NodeAgent.Tests.Networking;

/// <summary>What the cluster's names come to: questions and answers as text.</summary>
public sealed class NamesTests
{
    static readonly string Cases = Path.Combine(RepoRoot.Path, "tests/NodeAgent.Tests/Networking/Cases");

    [Fact]
    public void The_cluster_s_names_are_answered_as_the_specification_says()
    {
        ClusterNames names = new(Services(), AddressRange.Parse("10.244.0.0/16"), new Ipv6Plan(System.Net.IPNetwork.Parse("fd6a:52c1:90e7::/48"), System.Net.IPNetwork.Parse("10.244.0.0/16")));
        StringBuilder said = new();
        foreach (var line in File.ReadLines(Path.Combine(Cases, "names.questions")))
        {
            if (line.Length == 0 || line.StartsWith('#'))
            {
                said.AppendLine(line);
                continue;
            }

            var words = line.Split(' ');
            said.Append(line).AppendLine(" ->");
            foreach (var told in Tell(names.Answer(DomainName.Parse(words[1]), Enum.Parse<RecordType>(words[0], ignoreCase: true)))) said.Append("  ").AppendLine(told);
        }

        Golden.Verify(Path.Combine(Cases, "names.answers"), said.ToString());
    }

    [Fact]
    public void A_pod_s_resolver_is_told_what_its_policy_asks_for()
    {
        var machine = ResolvConf.Parse("# of the machine\nnameserver 192.0.2.53\nnameserver 192.0.2.54\nsearch corp.example\noptions timeout:1 rotate\n");
        var stub = ResolvConf.Parse("nameserver 127.0.0.53\noptions edns0\n");
        StringBuilder said = new();
        foreach (var (what, spec, host) in (ReadOnlySpan<(string, PodSpec, ResolvConf)>)
        [
            ("nothing said", Spec(), machine),
            ("on the machine's network", Spec() with { HostNetwork = true }, machine),
            ("on the machine's network, the cluster first", Spec() with { HostNetwork = true, DnsPolicy = DnsPolicy.ClusterFirstWithHostNet }, machine),
            ("as the machine", Spec() with { DnsPolicy = DnsPolicy.Default }, machine),
            ("as a machine that asks itself", Spec() with { DnsPolicy = DnsPolicy.Default }, stub),
            ("nothing but its own", Spec() with { DnsPolicy = DnsPolicy.None, DnsConfig = new PodDnsConfig { Nameservers = ["198.51.100.1"], Searches = ["a.example"], Options = [new DnsOption { Name = "ndots", Value = "2" }] } }, machine),
            ("with more", Spec() with { DnsConfig = new PodDnsConfig { Nameservers = ["198.51.100.1"], Searches = ["a.example"], Options = [new DnsOption { Name = "ndots", Value = "1" }, new DnsOption { Name = "edns0" }] } }, machine),
        ])
        {
            said.Append("# ").AppendLine(what).AppendLine(ResolvConf.For(new Pod { Metadata = new ObjectMeta { Name = "web", Namespace = "shop" }, Spec = spec }, "10.244.3.1", host).ToString());
        }

        Golden.Verify(Path.Combine(Cases, "resolvers"), said.ToString());
    }

    static IEnumerable<string> Tell(NameAnswer? answer) => answer switch
    {
        null => ["(not the cluster's)"],
        { Records: [], Code: ReturnCode.NoError } => ["(nothing of this type)"],
        { Records: [] } => [answer.Code.ToString()],
        _ => [.. answer.Records.Select(record => record.ToString()!), .. answer.Additional.Select(record => "+ " + record)],
    };

    static PodSpec Spec() => new() { Containers = [] };

    static NetworkObjects Services()
    {
        HashSet<ServiceName> touched = [];
        Resource[] all =
        [
            Service("web", new ServiceSpec { ClusterIp = "10.96.0.7", Ports = [new ServicePort { Name = "http", Port = 80 }, new ServicePort { Name = "dns", Port = 53, Protocol = PortProtocol.UDP }] }),
            Service("db", new ServiceSpec { ClusterIp = "None", Ports = [new ServicePort { Name = "sql", Port = 5432 }] }),
            Service("empty", new ServiceSpec { ClusterIp = "None", Ports = [new ServicePort { Name = "sql", Port = 5432 }] }),
            Service("mail", new ServiceSpec { Type = ServiceType.ExternalName, ExternalName = "mx.example.com" }),
            Service("both", new ServiceSpec { ClusterIp = "10.96.0.8", ClusterIps = ["10.96.0.8", "fd6a:52c1:90e7:ffff::8"], IpFamilies = [IpFamily.IPv4, IpFamily.IPv6], Ports = [new ServicePort { Name = "http", Port = 80 }] }),
            Service("new", new ServiceSpec { ClusterIp = "fd6a:52c1:90e7:ffff::9", ClusterIps = ["fd6a:52c1:90e7:ffff::9"], IpFamilies = [IpFamily.IPv6], Ports = [new ServicePort { Name = "http", Port = 80 }] }),
            Service("pair", new ServiceSpec { ClusterIp = "None", IpFamilies = [IpFamily.IPv4, IpFamily.IPv6], Ports = [new ServicePort { Name = "sql", Port = 5432 }] }),
            Slice("pair", Endpoint("10.244.1.5", "pair-0"), Endpoint("10.244.1.6")),
            Slice("pair", Endpoint("fd6a:52c1:90e7:1::5", "pair-0"), Endpoint("fd6a:52c1:90e7:1::6")) with { AddressType = "IPv6", Metadata = Slice("pair").Metadata with { Name = "pair-0.ipv6" } },
            Slice("web", Endpoint("10.244.1.9")),
            Aliased("old-db", "Old_DB, sql.shop.example, web"),
            Aliased("new-db", "sql.shop.example"),
            Slice("old-db", Endpoint("10.244.3.1")),
            Slice("new-db", Endpoint("10.244.3.2")),
            Slice("db", Endpoint("10.244.1.5", "db-0"), Endpoint("10.244.2.5", "db-1"), Endpoint("10.244.2.6"), Endpoint("10.244.2.7", "db-2") with { Conditions = new EndpointConditions { Ready = false } }),
        ];
        return all.Aggregate(NetworkObjects.Empty, (known, each) => known.With(each, touched));
    }

    static Service Service(string name, ServiceSpec spec) => new() { Metadata = new ObjectMeta { Name = name, Namespace = "shop" }, Spec = spec };

    static Service Aliased(string name, string aliases) =>
        new()
        {
            Metadata = new ObjectMeta
            {
                Name = name,
                Namespace = "shop",
                Annotations = new Dictionary<string, string> { [ServiceAliases.Annotation] = aliases },
            },
            Spec = new ServiceSpec { ClusterIp = "None" },
        };

    static Endpoint Endpoint(string address, string? hostname = null) => new() { Addresses = [address], Hostname = hostname };

    static EndpointSlice Slice(string service, params Endpoint[] endpoints) => new()
    {
        Metadata = new ObjectMeta { Name = service + "-0", Namespace = "shop", Labels = new Dictionary<string, string> { [EndpointSlice.ServiceLabel] = service } },
        Endpoints = endpoints,
        Ports = [new EndpointPort { Name = "sql", Port = 5432 }],
    };
}
