using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Logging;
using Orchestrator.Model.Policies;
using Orchestrator.NodeAgent.Builds;
using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeAgent.Networking.Policies;
using Orchestrator.NodeAgent.Probes;
using Orchestrator.NodeAgent.Tests.Networking;
using Orchestrator.Oci;
using Orchestrator.Oci.Client;
using Orchestrator.Testing;

namespace Orchestrator.NodeAgent.Tests;

/// <summary>What one team can make a node do.</summary>
public sealed class TeamTests
{
    [Theory]
    [InlineData("https://a.example", "cdn.example", "192.0.2.1", true)]
    [InlineData("https://a.example", "a.example", "127.0.1.1", true)]
    [InlineData("https://a.example", "a.example:9000", "127.0.0.1", false)]
    [InlineData("https://a.example", "b.example", "::ffff:127.0.0.2", false)]
    [InlineData("https://a.example", "b.example", "::1", false)]
    [InlineData("https://a.example", "b.example", "0.0.0.0", false)]
    [InlineData("https://a.example", "a.example", "169.254.169.254", false)]
    [InlineData("https://a.example", "b.example", "fe80::1%1", false)]
    [InlineData("http://localhost:5000", "localhost:5001", "127.0.0.1", true)]
    [InlineData("http://localhost:5000", "b.example", "169.254.169.254", false)]
    [InlineData("http://localhost", "localhost", "127.0.0.1", true)]
    [InlineData("http://localhost", "localhost:5001", "127.0.0.1", false)]
    [InlineData("http://localhost", "b.example", "192.0.2.1", false)]
    [InlineData("http://listed:5000", "listed:5000", "169.254.1.1", true)]
    [InlineData("http://listed:5000", "localhost:5001", "127.0.0.1", true)]
    public void A_registry_leads_to_local_addresses_only_if_the_node_trusts_it(
        string registry,
        string server,
        string address,
        bool isAllowed
    )
    {
        RegistryDialer dialer = new(new() { Insecure = new HashSet<string> { "listed:5000" } }, new(registry));

        Assert.Equal(isAllowed, dialer.Refusal(server, IPAddress.Parse(address)) is null);
    }

    [Theory]
    [InlineData("localhost:5000", "certificate")]
    [InlineData("a.example", "is a loopback address")]
    public async Task A_url_that_a_registry_gives_is_checked_and_no_issuer_is_fetched(string registry, string error)
    {
        using BaitCertificate bait = new();
        TlsHandshakeCallbackOptions tls = new()
        {
            OnConnection = _ => new(new SslServerAuthenticationOptions { ServerCertificateContext = bait.Context }),
            HandshakeTimeout = TimeSpan.FromMinutes(1),
        };
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel =>
            kestrel.Listen(IPAddress.Loopback, 0, listen => listen.UseHttps(tls))
        );
        await using var server = builder.Build();
        await server.StartAsync();
        using Registries registries = new(new(), new(), TimeProvider.System);

        // The URL is absolute, so the registry itself is never dialled.
        var refused = await Assert.ThrowsAsync<ImageException>(() =>
            registries
                .Open(ImageName.Parse($"{registry}/a"), null)
                .SendAsync(HttpMethod.Get, server.Urls.First(), _ => { }, default)
        );

        Assert.Contains(error, refused.Message);
        Assert.False(bait.WasTaken);
    }

    [Theory]
    [InlineData("a.example", "10.244.2.7", false)]
    [InlineData("a.example", "10.96.0.9", false)]
    [InlineData("a.example", "192.0.2.2", true)]
    [InlineData("a.example:5432", "::ffff:192.0.2.2", false)]
    [InlineData("a.example:5432", "127.0.1.1", false)]
    [InlineData("a.example:5000", "198.51.100.3", true)]
    [InlineData("listed:5000", "10.244.2.7", true)]
    public void Only_a_configured_registry_is_at_a_pod_or_at_a_nodes_own_port(
        string server,
        string address,
        bool isAllowed
    )
    {
        var own = AddressRange.Parse("10.244.1.0/24");
        ClusterNetwork network = new(
            AddressRange.Parse("10.244.0.0/16"),
            own,
            [new("n", IPAddress.Parse("192.0.2.2"), own)]
        );
        RegistryOptions options = new()
        {
            Insecure = new HashSet<string> { "listed:5000" },
            DescribeProtected = (each, isWebPort) =>
                NodeAgent.Images.ProtectedAddresses.Describe(network, each, isWebPort),
        };

        foreach (var registry in (string[])[server, "redirecting.example"])
            Assert.Equal(
                isAllowed,
                new RegistryDialer(options, new($"https://{registry}")).Refusal(server, IPAddress.Parse(address))
                    is null
            );
    }

    [Fact]
    public void A_repeated_call_is_recognized()
    {
        NodeAgent.Session.RecentCalls calls = new();

        Assert.Equal([true, true, false], [calls.Add("a"), calls.Add("b"), calls.Add("a")]);
    }

    [Fact]
    public void An_empty_probe_host_is_the_pod_and_not_the_node() =>
        Assert.Equal("10.244.1.2", ProbeTarget.HostOf("", IPAddress.Parse("10.244.1.2")));

    [Theory]
    [InlineData(100, true)]
    [InlineData(101, false)]
    public void A_stored_policy_over_the_limit_isolates_its_pods_and_allows_nothing(int ports, bool isApplied)
    {
        NetworkPolicyEgressRule rule = new()
        {
            To =
            [
                .. Enumerable
                    .Range(0, 200)
                    .Select(i => new NetworkPolicyPeer { IpBlock = new() { Cidr = $"192.0.2.{i}/32" } }),
            ],
            Ports = [.. Enumerable.Range(1, ports).Select(i => new NetworkPolicyPort { Port = i })],
        };
        var other = PolicyTests.Policy("other", new() { Ingress = [new() { Ports = [new() { Port = 8080 }] }] });

        var rules = With(new() { Egress = [rule] });

        Assert.Equal(isApplied, rules != With(new() { PolicyTypes = [PolicyType.Ingress, PolicyType.Egress] }));
        Assert.Contains("tcp dport 8080 accept", rules);
        Assert.InRange(With(new() { Egress = [rule] }, pods: 100).Length - rules.Length, 0, 100 * 300);

        string With(NetworkPolicySpec spec, int pods = 1) =>
            PolicyRules.Whole(
                NftFamily.Ipv4,
                [PolicyTests.Policy("large", spec), other],
                Enumerable.Range(2, pods).Select(i => new LocalPod(NodeUnderTest.Labelled("web"), $"10.244.1.{i}"))
            );
    }

    [Fact]
    public async Task A_backlog_of_one_user_does_not_hold_up_the_builds_of_another()
    {
        using CancellationTokenSource timeout = new(TimeSpan.FromMinutes(2));
        BuildQueue queue = new();
        TaskCompletionSource finish = new();
        ConcurrentQueue<string> started = [],
            waiting = [];

        var backlog = Enumerable.Range(0, 10).Select(_ => BuildAsync("ann", finish.Task)).ToList();
        await BuildAsync("bob", Task.CompletedTask);

        Assert.Equal(["ann", "ann", "ann", "bob"], started);
        Assert.Equal(Enumerable.Repeat("ann", 7), waiting);
        finish.SetResult();
        await Task.WhenAll(backlog);
        Assert.Equal(11, started.Count);

        Task BuildAsync(string user, Task work) =>
            queue.RunAsync(
                new() { User = user },
                _ =>
                {
                    waiting.Enqueue(user);
                    return Task.CompletedTask;
                },
                () =>
                {
                    started.Enqueue(user);
                    return work;
                },
                timeout.Token
            );
    }
}
