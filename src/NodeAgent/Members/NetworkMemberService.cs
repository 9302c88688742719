using System.Net;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using Orchestrator.Contracts;
using Orchestrator.Model.Outcomes;
using Orchestrator.NodeAgent.Journal;
using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeAgent.Supervision;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Members;

/// <summary>
/// Connects an ingress without an agent to the pod network, unless another process or the operator does. It uses the
/// agent's files, so a server keeps its pod CIDR and key when it gains or loses <c>--agent</c>.
/// </summary>
public sealed partial class NetworkMemberService : IAsyncDisposable
{
    readonly NodeAgentOptions _options;
    readonly LoopSupervisor _supervisor;
    readonly TimeProvider _time;
    readonly ILogger _log;
    readonly PodJournal _journal;
    readonly MemberClient _client;
    readonly CancellationTokenSource _stopping = new();
    readonly Task _running;
    NetworkMemberMode _mode;
    MemberNetwork? _network;
    NetworkEntry? _entry;
    Peers? _applied;
    bool _isRoutedByOperator;

    /// <summary>Runs until it is disposed. Routes and tunnels outlive it, as the edge process does.</summary>
    public NetworkMemberService(NodeAgentOptions options, LoopSupervisor supervisor, TimeProvider time, ILogger log)
    {
        (_options, _supervisor, _time, _log) = (options, supervisor, time, log);
        _journal = JournalOf(options);
        _client = new(options, time);
        _running = supervisor.RunAsync("pod network", RunAsync, _stopping.Token);
    }

    /// <summary>For a start with other roles: removes the network that this service left, if any.</summary>
    /// <param name="keepsNetwork">An agent takes it over.</param>
    public static async Task LeaveAsync(NodeAgentOptions options, bool keepsNetwork, CancellationToken cancel)
    {
        if (!File.Exists(MarkerOf(options)))
            return;
        if (!keepsNetwork)
        {
            await MemberNetwork.RemoveAsync(options, cancel);
            JournalOf(options).ForgetNetwork();
        }

        File.Delete(MarkerOf(options));
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _running;
        await StopNetworkAsync();
        _client.Dispose();
        _stopping.Dispose();
    }

    static PodJournal JournalOf(NodeAgentOptions options) =>
        new(Path.Combine(PrivateDirectory.Make(options.DataDirectory), "pods"));

    /// <summary>Exists while the stored network is this service's, and not an agent's.</summary>
    static string MarkerOf(NodeAgentOptions options) => Path.Combine(options.DataDirectory, "network-only");

    async Task RunAsync(CancellationToken cancel)
    {
        Load();
        for (string? logged = null; ; )
        {
            string? problem;
            try
            {
                problem = await ReconcileAsync(cancel);
            }
            catch (Exception failure) when (failure is IOException or TimeoutException or UnauthorizedAccessException)
            {
                problem = failure.Message;
            }

            _options.Outcomes.For(DependencyChecks.IngressNetwork).Record(problem);
            if (problem is not null && problem != logged)
                LogProblem(_log, problem);
            logged = problem;
            await _client.PollAsync(_mode, _network?.WireGuard, cancel);
        }
    }

    void Load()
    {
        try
        {
            _entry = _journal.LoadNetwork();
        }
        catch (JsonException damage)
        {
            LogProblem(_log, $"its stored peers are damaged, and are fetched again: {damage.Message}");
            _journal.ForgetNetwork();
        }
    }

    /// <returns>What keeps the ingress from pods; null if nothing is known to.</returns>
    async Task<string?> ReconcileAsync(CancellationToken cancel)
    {
        var addresses = MemberHost.Addresses();
        var peers = _client.Peers;
        var wanted = _client.Rejection is null ? peers?.ToEntry(_options) : null;
        var encrypts = peers?.Encryption is EncryptionMode.Preparing or EncryptionMode.On;
        if (addresses[_options.BridgeName].Any(each => !Owns(_entry, each) && !Owns(wanted, each)))
        {
            if (_entry is not null || peers is not null) // else the address may yet turn out to be its own
                await YieldAsync();
            return null;
        }

        if (_options.CniConfigurations is not null)
        {
            Enter(NetworkMemberMode.Unmanaged, "leaves routes to pods to the CNI network");
            await LeaveAsync(_options, keepsNetwork: false, cancel);
            return encrypts ? "the cluster encrypts pod traffic; run it without --cni-conf-dir" : null;
        }

        // Routes that work are kept: a firewall may not pass the tunnel that would replace them.
        if (_entry is null && wanted is not { OwnCidr: not "" } && _mode != NetworkMemberMode.Managed && !encrypts)
        {
            if (peers is null || MemberHost.NodeRanges(peers) is [])
                return _client.Failure;
            _isRoutedByOperator = _isRoutedByOperator || await MemberHost.IsRoutedAsync(peers, cancel);
            if (_isRoutedByOperator)
            {
                Enter(NetworkMemberMode.Unmanaged, "reaches pods by routes that already exist");
                return null;
            }
        }

        if (MemberHost.Problem() is { } problem)
        {
            Enter(NetworkMemberMode.Unmanaged, "adds no routes to pods");
            return problem;
        }

        Enter(NetworkMemberMode.Managed, "joins the pod network");
        if (_network is null)
        {
            _network = new(_options, _journal, () => _client.IsInSync, _supervisor, _time, _log);
            await _network.RestoreAsync(cancel);
        }

        if (wanted is { OwnCidr: not "" } && !ReferenceEquals(peers, _applied))
        {
            await ApplyAsync(_network, WithoutLocalPeers(wanted, addresses), cancel);
            _applied = peers;
        }

        return _client.Rejection ?? _network.Problem ?? (_entry is null ? _client.Failure : null);
    }

    static bool Owns(NetworkEntry? entry, IPAddress address) =>
        AddressRange.TryParse(entry?.OwnCidr, out var range) && range.At(1).Equals(address);

    // An agent that is starting on this machine: a route to its pods would replace that of its bridge.
    static NetworkEntry WithoutLocalPeers(NetworkEntry entry, ILookup<string, IPAddress> addresses)
    {
        var local = addresses.SelectMany(device => device).Select(address => $"{address}").ToHashSet();
        var peers = entry.Peers.Where(peer =>
            peer.PodCidr == entry.OwnCidr || peer.WireGuard is { BehindNat: true } || !local.Contains(peer.Address)
        );
        return entry with { Peers = [.. peers] };
    }

    async Task ApplyAsync(MemberNetwork network, NetworkEntry wanted, CancellationToken cancel)
    {
        if (!File.Exists(MarkerOf(_options)))
            DurableFile.Replace(MarkerOf(_options), []);
        if (_entry is { } old && old.OwnCidr != wanted.OwnCidr) // as after a restore
            MemberNetwork.RemoveAddresses(_options, old);
        _entry = wanted;
        await network.SetAsync(wanted, cancel);
    }

    /// <summary>The next report changes the peers, upon which the other process rewrites all routes and rules.</summary>
    async Task YieldAsync()
    {
        await StopNetworkAsync();
        if (_entry is { } entry)
        {
            MemberNetwork.RemoveAddresses(_options, entry);
            File.Delete(MarkerOf(_options));
            _journal.ForgetNetwork();
            _entry = null;
        }

        Enter(NetworkMemberMode.Shared, "uses the pod network of another orchd on this machine");
    }

    async Task StopNetworkAsync()
    {
        if (_network is not null)
            await _network.DisposeAsync();
        (_network, _applied) = (null, null);
    }

    void Enter(NetworkMemberMode mode, string description)
    {
        if (mode != _mode)
            LogMode(_log, description);
        _mode = mode;
    }

    [LoggerMessage(8610, LogLevel.Information, "the ingress {Description}")]
    private static partial void LogMode(ILogger log, string description);

    [LoggerMessage(8611, LogLevel.Warning, "the ingress is not connected to the pod network: {Problem}")]
    private static partial void LogProblem(ILogger log, string problem);
}
