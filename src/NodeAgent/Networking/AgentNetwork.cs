using System.Net;
using System.Net.Sockets;
using Orchestrator.Model.Services;
using Orchestrator.NodeAgent.Journal;
using Orchestrator.NodeAgent.Networking.WireGuard;

namespace Orchestrator.NodeAgent.Networking;

/// <summary>
/// The network as the control plane last told it, applied and kept on disk: pods can start while no server is there.
/// </summary>
sealed class AgentNetwork(NodeNetwork network, PodJournal journal) : IDisposable
{
    static readonly TimeSpan Look = TimeSpan.FromSeconds(20);

    readonly SemaphoreSlim _turn = new(1);

    ClusterNetwork? _current, _told; // as it is, and as it is to be
    NetworkEntry? _entry;

    /// <exception cref="InvalidOperationException">Nothing is known yet.</exception>
    public AddressRange OwnRange => Volatile.Read(ref _current)?.OwnRange
        ?? throw new InvalidOperationException(Volatile.Read(ref _told) is null
            ? "the control plane has not assigned this node a pod CIDR yet"
            : "this node's pod network is not set up yet; the log of its orchd has any error");

    public NodeNetwork Node => network;

    /// <summary>Null while the network is not known.</summary>
    public ClusterNetwork? Current => Volatile.Read(ref _current);

    /// <summary>The addresses of all nodes' pods; null while the network is not known.</summary>
    public AddressRange? Pods => Volatile.Read(ref _current)?.ClusterRange;

    /// <summary>Where names are answered for the pods of this node; null while the network is not known.</summary>
    public IPAddress? NameServer => Volatile.Read(ref _current)?.OwnRange.At(1);

    /// <summary>The IPv6 addresses of the cluster; null in one of IPv4 alone, while that is not known, and on a machine that has no IPv6.</summary>
    public Ipv6Plan? Ipv6 => Networking.Ipv6.IsThere ? Volatile.Read(ref _current)?.Ipv6 : null;

    /// <summary>Takes up what is on disk. Hands back problems with single routes.</summary>
    public async Task<IReadOnlyList<string>> RestoreAsync(CancellationToken cancel) =>
        (_entry = journal.LoadNetwork()) is { } entry && Read(entry) is { } known ? await ApplyAsync(known, cancel) : [];

    /// <summary>Applies what the control plane says. An entry without a range for this node changes nothing yet.</summary>
    public async Task<IReadOnlyList<string>> SetAsync(NetworkEntry entry, CancellationToken cancel)
    {
        entry = MeshView.KeepEncrypting(_entry, entry);
        if (Read(entry) is not { } told)
            return [];
        journal.SaveNetwork(_entry = entry);
        return await ApplyAsync(told, cancel);
    }

    /// <summary>
    /// Puts back what other programs take away when they begin anew: systemd-networkd the routes that it does not know, nftables.service all tables, a firewall the pods' rules among its own.
    /// </summary>
    /// <param name="others">Do the same for tables of their own.</param>
    /// <param name="trouble">Hears why that fails; it is tried again.</param>
    public async Task KeepAsync(IReadOnlyList<Func<CancellationToken, Task>> others, TimeProvider time, Action<string> trouble, CancellationToken cancel)
    {
        while (true)
        {
            await Task.Delay(Look, time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            foreach (var mend in (Func<CancellationToken, Task>[])[.. others, MendAsync])
            {
                if (cancel.IsCancellationRequested) return;
                try
                {
                    await mend(cancel);
                }
                catch (Exception e) when (e is IOException or TimeoutException or OperationCanceledException)
                {
                    if (!cancel.IsCancellationRequested) trouble(e.Message);
                }
            }
        }
    }

    public void Dispose() => _turn.Dispose();

    public async Task MendAsync(CancellationToken cancel)
    {
        await _turn.WaitAsync(cancel); // or what is told meanwhile would be undone
        try
        {
            // A route that can't be set was complained of when it was told.
            if (_told is { } told) await ConfigureAsync(told, force: !ReferenceEquals(told, _current), cancel);
        }
        finally
        {
            _turn.Release();
        }
    }

    async Task<IReadOnlyList<string>> ApplyAsync(ClusterNetwork told, CancellationToken cancel)
    {
        await _turn.WaitAsync(cancel);
        try
        {
            _told = told; // what fails now is tried again
            return await ConfigureAsync(told, force: true, cancel);
        }
        finally
        {
            _turn.Release();
        }
    }

    async Task<IReadOnlyList<string>> ConfigureAsync(ClusterNetwork told, bool force, CancellationToken cancel)
    {
        var problems = await network.ConfigureAsync(told, cancel, force);
        if (!force) return problems;
        Volatile.Write(ref _current, told);
        return problems;
    }

    static ClusterNetwork? Read(NetworkEntry entry)
    {
        if (!AddressRange.TryParse(entry.OwnCidr, out var own) || !AddressRange.TryParse(entry.ClusterCidr, out var cluster) || own.Family != AddressFamily.InterNetwork || cluster.Family != own.Family)
            return null;
        List<NetworkPeer> peers = [];
        foreach (var peer in entry.Peers)
        {
            if (AddressRange.TryParse(peer.PodCidr, out var range) && IPAddress.TryParse(peer.Address, out var address))
                peers.Add(new NetworkPeer(peer.Name, address, range));
        }

        var ipv6 = IPNetwork.TryParse(entry.Ipv6Prefix, out var prefix) && Ipv6Plan.IsPrefix(prefix) ? new Ipv6Plan(prefix, cluster.ToNetwork()) : null;
        ClusterNetwork told = new(cluster, own, peers, ipv6, entry.TunnelsAll) { TunnelFallback = entry.TunnelFallback };
        told = told with { Mesh = MeshView.Of(entry, told) };
        if (told.Mesh is { Encrypts: true }) return told;

        // Only WireGuard crosses NAT. Here, such a node's private address may be a stranger's.
        var hidden = entry.Peers.Where(peer => peer.WireGuard is { BehindNat: true }).Select(peer => peer.PodCidr).ToHashSet();
        return told with { Peers = peers.FindAll(peer => peer.PodRange == own || !hidden.Overlaps([$"{own}", $"{peer.PodRange}"])) };
    }
}
