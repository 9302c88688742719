namespace Orchestrator.Kubernetes.Conformance.Network;

public sealed class DnsTests : ConformanceTest
{
    static readonly Dictionary<string, int> TypeNumbers = new()
    {
        ["A"] = 1,
        ["CNAME"] = 5,
        ["PTR"] = 12,
        ["SRV"] = 33,
    };

    string Domain => $"{Namespace}.svc.cluster.local";

    [NodeTest(
        "DNS, cluster | /etc/hosts",
        "DNS, resolve the hostname",
        "DNS, resolve the subdomain",
        "DNS, services",
        "DNS, cluster | DNS for the cluster",
        "DNS, PQDN for services"
    )]
    public async Task Services_and_pods_resolve_by_full_and_partial_names()
    {
        const string Spec = "selector.app: web, ports: [{name: http, port: 80}]";
        await CreateAsync(Kind.Service, "headless", $"spec: {{clusterIP: None, {Spec}}}");
        var service = (await CreateAsync(Kind.Service, "regular", $"spec: {{{Spec}}}")).Created.Text("spec.clusterIP");
        var pod = await StartPodAsync("web", Serve, "hostname: host, subdomain: headless");
        var (address, api) = (
            pod.Created.Text("status.podIP"),
            (await Ref(Kind.Service, "kubernetes", "default").GetAsync()).Text("spec.clusterIP")
        );

        Assert.Contains(await ExecAsync(pod, "cat /etc/hosts"), line =>
            line.Split('\t', ' ').SequenceEqual([address, $"host.headless.{Domain}", "host"])
        );
        await UntilOutputAsync(pod, "hostname -i; hostname -f", address, $"host.headless.{Domain}");
        foreach (var suffix in new[] { "", ".svc", ".svc.cluster.local" })
            await ResolvesAsync(pod, "A", $"kubernetes.default{suffix}", api);
        foreach (var suffix in new[] { "", $".{Namespace}", $".{Namespace}.svc", $".{Domain}" })
        {
            await ResolvesAsync(pod, "A", $"regular{suffix}", service);
            await ResolvesAsync(pod, "A", $"headless{suffix}", address);
            await ResolvesAsync(pod, "A", $"host.headless{suffix}", address);
            await ResolvesAsync(pod, "SRV", $"_http._tcp.regular{suffix}", $"80 regular.{Domain}");
            await ResolvesAsync(pod, "SRV", $"_http._tcp.headless{suffix}", $"80 host.headless.{Domain}");
        }

        await ResolvesAsync(
            pod,
            "PTR",
            $"{string.Join('.', Enumerable.Reverse(service.Split('.')))}.in-addr.arpa.",
            $"regular.{Domain}"
        );
    }

    [NodeTest("DNS, for ExternalName Services")]
    public async Task An_external_name_is_a_cname_until_it_gets_a_cluster_ip()
    {
        var service = await CreateAsync(
            Kind.Service,
            "alias",
            "spec: {type: ExternalName, externalName: one.example.com}"
        );
        var pod = await StartPodAsync("client");
        await ResolvesAsync(pod, "CNAME", $"alias.{Domain}.", "one.example.com");
        await service.UpdateAsync("spec.externalName: two.example.com");
        await ResolvesAsync(pod, "CNAME", $"alias.{Domain}.", "two.example.com");
        var changed = await service.UpdateAsync("spec: {type: ClusterIP, ports: [{port: 80}]}");
        await ResolvesAsync(pod, "A", $"alias.{Domain}.", changed.Text("spec.clusterIP"));
    }

    [NodeTest]
    [Row(["Service, change type, ClusterIP to ExternalName"], "ClusterIP")]
    [Row(["Service, change type, NodePort to ExternalName"], "NodePort")]
    public async Task A_service_becomes_an_external_name(string type)
    {
        var target = await CreateAsync(Kind.Service, "target", "spec.ports: [{port: 80}]");
        var service = await CreateAsync(Kind.Service, "alias", "spec: {type: $0, ports: [{port: 80}]}", type);
        Assert.NotEmpty(service.Created.Text("spec.clusterIP"));
        var nodePort = service.Created.Node("spec.ports.0")["nodePort"];
        Assert.Equal(type == "NodePort", nodePort is not null);
        (await service.UpdateAsync("spec: {type: ExternalName, externalName: $0}", $"target.{Domain}")).Shows(
            "spec: {clusterIP: null, ports.0.nodePort: null}"
        );
        if (nodePort is not null)
            await RetryAsync(() =>
                CreateAsync(Kind.Service, "heir", "spec: {type: NodePort, ports: [{port: 80, nodePort: $0}]}", nodePort)
            );
        await ResolvesAsync(
            await StartPodAsync("client"),
            "A",
            $"alias.{Domain}.",
            target.Created.Text("spec.clusterIP")
        );
    }

    [NodeTest("DNS, custom dnsConfig")]
    public async Task A_pod_gets_its_own_dns_configuration() =>
        Assert.Equal(
            ["nameserver 192.0.2.53", "search one.example.com two.example.com"],
            (
                await OutputAsync(
                    "grep -v '^#' /etc/resolv.conf",
                    "dnsPolicy: None, dnsConfig: {nameservers: [192.0.2.53], searches: [one.example.com, two.example.com]}"
                )
            ).Order()
        );

    // busybox's nslookup searches only for names without a dot, so this walks the pod's search list as a resolver does.
    Task ResolvesAsync(Resource pod, string type, string name, string answer) =>
        RetryAsync(async () =>
        {
            var suffixes = name.EndsWith('.')
                ? "''"
                : "$(awk '/^search/ { for (i = 2; i <= 4; i++) print \".\" $i \".\" }' /etc/resolv.conf) .";
            var overTcp =
                $"timeout 10 netcheck tcp-dns $(awk '/^nameserver/ {{ print $2; exit }}' /etc/resolv.conf) {TypeNumbers[type]}";
            var lines = await ExecAsync(
                pod,
                $"for suffix in {suffixes}; do {overTcp} {name}$suffix && nslookup -type={type} {name}$suffix && break; done"
            );
            Assert.Contains(lines, line => line.TrimEnd('.').EndsWith($" {answer}", StringComparison.Ordinal));
        });
}
