using System.Net;
using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeAgent.Tests.Machine;

namespace Orchestrator.NodeAgent.Tests.Networking;

/// <summary>Two machines on one link. B is also A's gateway.</summary>
public abstract class TwoNodeTests : MachineTests, IAsyncLifetime
{
    private protected static readonly AddressRange Pods = AddressRange.Parse("10.244.0.0/16");

    private protected TwoNodeTests() => _made.AddRange([A = new(_directory, "a", 1), B = new(_directory, "b", 2)]);

    private protected TestNode A { get; }

    private protected TestNode B { get; }

    public async Task InitializeAsync()
    {
        await Host.JoinAsync(A.Host, "192.0.2.1/24", B.Host, "192.0.2.2/24");
        await A.ShellAsync(
            "ip route add default via 192.0.2.2; sysctl net.ipv4.ip_forward=0 net.ipv4.icmp_ratelimit=0"
        );
    }

    public Task DisposeAsync() => Task.CompletedTask;

    private protected async Task StartAsync(Func<ClusterNetwork, ClusterNetwork>? change = null)
    {
        foreach (var node in new[] { A, B })
        {
            ClusterNetwork cluster = new(Pods, node.Peer.PodRange, [A.Peer, B.Peer]);
            await node.StartAsync(change?.Invoke(cluster) ?? cluster);
        }
    }

    private protected void AssertPodsConnect()
    {
        Assert.Equal($"b sees {A.PodIp}", PodServer.Ask(A.Pod.Network, B.PodIp, 8080));
        Assert.Equal($"a sees {B.PodIp}", PodServer.Ask(B.Pod.Network, A.PodIp, 8080));
    }

    private protected sealed class TestNode(TemporaryDirectory directory, string name, int number) : IDisposable
    {
        PodServer? _server;

        public Host Host { get; } = new(directory, name);

        public NetworkPeer Peer { get; set; } =
            new(name, IPAddress.Parse($"192.0.2.{number}"), AddressRange.Parse($"10.244.{number}.0/24"));

        public PodNamespaces Pod { get; } = new(directory[$"{name}-pod"]);

        public string PodIp { get; private set; } = "";

        public NodeNetwork Network
        {
            get => field ??= Create();
            private set;
        }

        public ClusterNetwork? Cluster { get; private set; }

        /// <summary>Starts or restarts its agent, with one pod that serves port 8080.</summary>
        public async Task StartAsync(ClusterNetwork cluster)
        {
            Assert.Empty(await (Network = Create()).ConfigureAsync(Cluster = cluster, default));
            Pod.Make(name, hostNetwork: false);
            PodIp = $"{Network.Attach(name, Pod, Peer.PodRange).Ipv4}";
            _server ??= new(name, Pod.Network, 8080);
        }

        public Task ResetAsync()
        {
            Network.Detach(name);
            return Create().CleanUpAsync(default);
        }

        public Task<string> ShellAsync(string script) => Host.RunAsync("sh", "-ec", script);

        public Task<string> SnapshotAsync() =>
            ShellAsync(
                "ip -4 -o address; ip -4 route show table all; ip rule; nft -s list ruleset 2>&1; iptables-legacy -S; grep -r . /proc/sys/net/ipv4/conf"
            );

        public void Dispose()
        {
            _server?.Dispose();
            Pod.Remove();
            Host.Dispose();
        }

        NodeNetwork Create() =>
            new(Host.Namespace, new(directory[$"{name}-addresses"]), "orch0")
            {
                RunDirectory = directory[$"{name}-run"],
            };
    }
}
