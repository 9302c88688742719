using System.Net;
using Microsoft.Extensions.Logging;
using Orchestrator.Contracts;
using Orchestrator.Model.Services;
using Orchestrator.NodeAgent.Journal;
using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeAgent.Networking.Netlink;
using Orchestrator.NodeAgent.Networking.WireGuard;
using Orchestrator.NodeAgent.Supervision;

namespace Orchestrator.NodeAgent.Members;

/// <summary>A node's routes, tunnels and their loops, without pods. Disposing it leaves the kernel's state in place.</summary>
sealed class MemberNetwork : IAsyncDisposable
{
    /// <summary>Longer than the time between two resyncs.</summary>
    static readonly TimeSpan FailureLasts = TimeSpan.FromSeconds(25);

    readonly CancellationTokenSource _stopping = new();
    readonly TimeProvider _time;
    readonly WireGuardMesh _mesh;
    readonly AgentNetwork _network;
    readonly Task _loops;
    volatile Tuple<string, long>? _failure;

    /// <param name="isInSync">Whether the peers are current. Keys rotate only then.</param>
    public MemberNetwork(
        NodeAgentOptions options,
        PodJournal journal,
        Func<bool> isInSync,
        LoopSupervisor supervisor,
        TimeProvider time,
        ILogger log
    )
    {
        NetworkNamespace home = new(options.NetworkNamespace);
        _time = time;
        _mesh = new(
            home,
            new(options.WireGuardKeyFile, options.WireGuardKeyLifetime, options.LocalAddress, BehindNat: false),
            time,
            log
        );
        _network = new(NodeNetworkOf(options, _mesh), journal);
        PeerProbe probe = new(home, () => _network.Current, _network.Node, time, log);
        Dictionary<string, Func<CancellationToken, Task>> loops = new()
        {
            ["peer probe"] = probe.RunAsync,
            ["WireGuard"] = token =>
                _mesh.RunAsync(() => probe.Unreachable.Select(peer => peer.Name), isInSync, _network.MendAsync, token),
            ["network resync"] = token => _network.KeepAsync([], time, Failed, token),
        };
        _loops = supervisor.RunAsync(loops, _stopping.Token);
    }

    public WireGuardReport? WireGuard => _mesh.Report;

    public string? Problem =>
        _failure is var (message, at) && _time.GetElapsedTime(at) < FailureLasts ? message
        : WireGuard is { Encrypts: true, Problem: [_, ..] problem } ? problem
        : WireGuard is { Problem: [_, ..] obstacle } ? $"pod traffic is not encrypted yet: {obstacle}"
        : null;

    public static Task RemoveAsync(NodeAgentOptions options, CancellationToken cancel) =>
        NodeNetworkOf(options, mesh: null).CleanUpAsync(cancel);

    /// <summary>Gives up a pod CIDR, and leaves the interfaces to whoever uses them next.</summary>
    public static void RemoveAddresses(NodeAgentOptions options, NetworkEntry entry)
    {
        NetworkNamespace home = new(options.NetworkNamespace);
        var own = AddressRange.Parse(entry.OwnCidr);
        List<AddressRange> ranges = [own];
        if (IPNetwork.TryParse(entry.Ipv6Prefix, out var prefix))
        {
            Ipv6Plan plan = new(prefix, IPNetwork.Parse(entry.ClusterCidr));
            ranges.Add(new(plan.RangeOf(own.ToNetwork())));
        }

        string[] devices = [options.BridgeName, options.BridgeName + "x", new WireGuardDevice(home).Name];
        home.Run(() =>
        {
            using NetlinkSocket socket = new();
            Links links = new(socket);
            foreach (var index in devices.Select(links.Find).OfType<int>())
                ranges.ForEach(range => links.RemoveAddresses(index, range));
        });
    }

    /// <summary>Applies what is on disk.</summary>
    public async Task RestoreAsync(CancellationToken cancel) => Record(await _network.RestoreAsync(cancel));

    public async Task SetAsync(NetworkEntry entry, CancellationToken cancel) =>
        Record(await _network.SetAsync(entry, cancel));

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _loops;
        _network.Dispose();
        _mesh.Dispose();
        _stopping.Dispose();
    }

    static NodeNetwork NodeNetworkOf(NodeAgentOptions options, WireGuardMesh? mesh) =>
        new(new(options.NetworkNamespace), new(Path.Combine(options.DataDirectory, "addresses")), options.BridgeName)
        {
            Mesh = mesh,
            BindAddress = options.BindAddress,
            RunDirectory = options.RunDirectory,
        };

    void Record(IReadOnlyList<string> problems) =>
        _failure = problems is [var first, ..] ? new(first, _time.GetTimestamp()) : null;

    void Failed(string problem) => Record([problem]);
}
