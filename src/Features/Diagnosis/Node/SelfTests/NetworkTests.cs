using System.Net;
using System.Net.Sockets;
using ARSoft.Tools.Net;
using ARSoft.Tools.Net.Dns;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.Model.Outcomes;
using Orchestrator.Model.Services;
using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeAgent.Networking.Names;

namespace Orchestrator.NodeAgent.SelfTests;

/// <summary>Tests the cluster as a pod of this node sees it: a neighbor, DNS, a Service, the API and other nodes.</summary>
sealed class NetworkTests(string node, NetworkNamespace home, NodeNetwork network, TimeProvider time) : IDisposable
{
    readonly PeerRotation _peers = new(Checks.PodToNode, node),
        _servers = new(Checks.Api, node, batchSize: 1);

    TestSandbox? _client,
        _server;
    EchoResponder? _responder;
    (AddressRange Range, int Mtu)? _wiredFor;
    long _wiredAt;

    /// <param name="hasLease">Without one the servers may be down, which is not this node's fault.</param>
    public async Task RunAsync(
        TestRound round,
        ClusterNetwork cluster,
        NetworkObjects objects,
        bool hasLease,
        CancellationToken cancel
    )
    {
        var failures = await round.TestAsync(Checks.PodNetwork, "", () => NeighborAsync(cluster.OwnRange, cancel));
        if (failures == 0 && ResponderOf(cluster.OwnRange).Equals(_server?.Address))
            round.Log.For(Checks.Responder).Measured((long)time.GetElapsedTime(_wiredAt).TotalSeconds, 0);
        else
            round.Log.Forget(Checks.Responder);
        if (_client is not { } client)
            return;

        var peers = cluster.Others.ToDictionary(peer => peer.Name);
        List<Task> tests = [_peers.TestAsync(round, peers, peer => PeerAsync(client, peer, cancel))];
        if (KubernetesService.Find(key => objects.Of(new(key.Namespace, key.Name)).Service) is { } api)
        {
            tests.Add(round.TestAsync(Checks.PodDns, "", () => DnsAsync(client, cluster.OwnRange.At(1), api, cancel)));
            var slices = hasLease ? objects.Of(new(api.Namespace, api.Name)).Slices.Values : [];
            tests.Add(ApiAsync(round, client, api, slices, cancel));
        }

        await Task.WhenAll(tests);
    }

    public void Dispose()
    {
        _responder?.Dispose();
        _server?.Dispose();
        _client?.Dispose();
        (_responder, _server, _client, _wiredFor) = (null, null, null, null);
        network.DetachTransient();
    }

    static IPAddress ResponderOf(AddressRange range) => EchoTest.ResponderIn(range.ToNetwork());

    async Task<TestFailure?> NeighborAsync(AddressRange range, CancellationToken cancel)
    {
        var responder = ResponderOf(range);
        if (
            _client is null
            || _server is null
            || _wiredFor != (range, network.Mtu)
            || (!responder.Equals(_server.Address) && network.IsFree(responder))
        )
        {
            Dispose();
            var mtu = network.Mtu;
            _server = new(network, NodeNetwork.TestServer, range, responder);
            _responder = new(_server.Open());
            _responder.Start();
            _client = new(network, NodeNetwork.TestClient, range, range.At(range.Count - 3));
            (_wiredFor, _wiredAt) = ((range, mtu), time.GetTimestamp());
        }

        if (await EchoAsync(_client, _server.Address, cancel) is not { } failure)
            return null;
        _wiredFor = null; // the next try is a new pod's view
        return home.Run(() => File.ReadAllText("/proc/sys/net/ipv4/ip_forward")) is ['0', ..]
            ? new("IP forwarding is off (net.ipv4.ip_forward)")
            : await FirewallHints.AddAsync(failure, home, "forward", cancel);
    }

    async Task<TestFailure?> PeerAsync(TestSandbox client, NetworkPeer peer, CancellationToken cancel)
    {
        var failure = await EchoAsync(client, ResponderOf(peer.PodRange), cancel);
        return failure is not null && network.Tunnelled.Contains(peer)
            ? failure with
            {
                Message = $"over VXLAN, {failure.Message}",
            }
            : failure;
    }

    static async Task<TestFailure?> EchoAsync(TestSandbox client, IPAddress responder, CancellationToken cancel)
    {
        using var socket = client.Open();
        return await EchoTest.RunAsync(socket, responder, cancel);
    }

    async Task<TestFailure?> DnsAsync(TestSandbox client, IPAddress server, Service api, CancellationToken cancel)
    {
        var name = $"{api.Name}.{api.Namespace}.svc.{ServiceNetwork.Domain}";
        UpstreamQuery query = new(DnsWire.NameOf(DomainName.Parse(name)), RecordType.A);
        foreach (var (type, protocol) in new[] { (SocketType.Dgram, "UDP"), (SocketType.Stream, "TCP") })
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            limit.CancelAfter(EchoTest.Timeout);
            var response = await DnsExchange.OverAsync(
                type,
                new(server, NameServer.Port),
                query,
                edns: true,
                client.Open,
                limit.Token
            );
            cancel.ThrowIfCancellationRequested();
            if (response is null)
                return await FirewallHints.AddAsync(
                    new($"{server} does not respond on {protocol} port {NameServer.Port}"),
                    home,
                    "input",
                    cancel
                );
            if (
                !response.Answers.Any(each =>
                    each.RecordData.Length == 4 && $"{new IPAddress(each.RecordData)}" == api.Spec.ClusterIp
                )
            )
                return new($"{server} does not resolve {name} to its address ({response.Code})");
        }

        return null;
    }

    // The API is the one Service that every cluster has. If its endpoints work and its address does not, none will.
    async Task ApiAsync(
        TestRound round,
        TestSandbox client,
        Service api,
        IEnumerable<EndpointSlice> slices,
        CancellationToken cancel
    )
    {
        var endpoints = (
            from slice in slices
            where slice.Family == IpFamily.IPv4
            from port in slice.RoutedPorts()
            from address in slice.Endpoints.SelectMany(endpoint => endpoint.Addresses)
            select new IPEndPoint(IPAddress.Parse(address), port.Port)
        )
            .Distinct()
            .ToDictionary(each => $"{each}");
        await _servers.TestAsync(round, endpoints, ConnectAsync);
        if (endpoints.Count > 0 && !_servers.HasFailures && IPAddress.TryParse(api.Spec.ClusterIp, out var service))
        {
            if (
                await round.TestAsync(Checks.Services, "", () => ConnectAsync(new(service, KubernetesService.Port))) > 0
            )
                await _servers.TestAsync(new(round.Log, TestScope.All), endpoints, ConnectAsync);
        }
        else
            round.Log.Forget(Checks.Services);

        async Task<TestFailure?> ConnectAsync(IPEndPoint to)
        {
            using var socket = client.Open();
            return await EchoTest.ConnectAsync(socket, to, cancel);
        }
    }
}
