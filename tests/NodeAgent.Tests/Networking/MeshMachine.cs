using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Contracts;
using Orchestrator.NodeAgent.Journal;
using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeAgent.Networking.WireGuard;
using Orchestrator.NodeAgent.Tests.Machine;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.NodeAgent.Tests.Networking;

/// <summary>The network half of an agent, with one pod. The test is its control plane.</summary>
sealed class MeshMachine(TemporaryDirectory directory, int number, bool isBehindNat) : IAsyncDisposable
{
    CancellationTokenSource? _stop;
    Task _running = Task.CompletedTask;
    WireGuardMesh _mesh = null!; // both are set at the start
    PodServer? _server;

    public AgentNetwork Network { get; private set; } = null!;

    public Host Host { get; } = new(directory, $"n{number}");

    public PodNamespaces Pod { get; } = new(directory[$"pod{number}"]);

    public PodAddresses Addresses { get; private set; } = new(IPAddress.None);

    public string Name => $"n{number}";

    /// <summary>What its pod responds with.</summary>
    public string Marker => $"marked-{Name}";

    public string PublicAddress => $"192.0.2.{number}";

    public string KeyFile => directory[$"{Name}.json"];

    public string Device => new WireGuardDevice(Host.Namespace).Name;

    public WireGuardReport? Report => _mesh.Report;

    public IReadOnlyList<string> Unreachable { get; set; } = [];

    public PeerEntry Entry =>
        new(
            Name,
            Address,
            $"10.244.{number}.0/24",
            Report is { } said ? new(said.Key, said.NextKey, said.BehindNat, false, said.LinkMtu, []) : null
        );

    string Address => isBehindNat ? NatRouter.PrivateAddress : PublicAddress;

    public async Task StartAsync(TimeSpan? keyLifetime = null)
    {
        await StopAsync();
        MeshOptions options = new(KeyFile, keyLifetime ?? TimeSpan.FromDays(1), IPAddress.Parse(Address), isBehindNat);
        _mesh = new(Host.Namespace, options, TimeProvider.System, NullLogger.Instance);
        NodeNetwork node = new(Host.Namespace, new(directory[$"{Name}-addresses"]), "orch0") { Mesh = _mesh };
        Network = new(node, new PodJournal(directory[$"{Name}-journal"]));
        Assert.Empty(await Network.RestoreAsync(default));
        _stop = new();
        _running = _mesh.RunAsync(() => Unreachable, () => true, Network.MendAsync, _stop.Token);
    }

    public async Task TellAsync(EncryptionMode? mode, IEnumerable<PeerEntry> peers)
    {
        Assert.Empty(
            await Network.SetAsync(
                new("10.244.0.0/16", Entry.PodCidr, [.. peers], "fd6a:52c1:90e7::/48", Encryption: mode),
                default
            )
        );
        if (_server is not null)
            return;
        Pod.Make(Name, hostNetwork: false);
        Addresses = Network.Node.Attach(Name, Pod, Network.OwnRange);
        _server = new(Marker, Pod.Network, 8080);
    }

    public async Task StopAsync()
    {
        if (_stop is null)
            return;
        await _stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _running);
        _stop.Dispose();
        _stop = null;
        Network.Dispose();
        _mesh.Dispose();
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        await Network.Node.CleanUpAsync(default);
        _server?.Dispose();
        Pod.Remove();
        Host.Dispose();
    }
}
