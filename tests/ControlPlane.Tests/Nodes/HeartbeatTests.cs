using System.Threading.Channels;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;
using Orchestrator.ControlPlane.Nodes;
using Orchestrator.ControlPlane.Nodes.Silo;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Nodes;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Peering;
using Orchestrator.Store;
using Orchestrator.Testing;

namespace Orchestrator.ControlPlane.Tests.Nodes;

/// <summary>Which heartbeats a server acknowledges. The node's grain never responds.</summary>
public sealed class HeartbeatTests : IAsyncLifetime, IDisposable
{
    static readonly Node Described = new() { Metadata = new() { Name = "n1" } };

    readonly Channel<AgentMessage> _sent = Channel.CreateUnbounded<AgentMessage>();
    readonly Answers<ServerMessage> _received = new();
    readonly FakeTimeProvider _quorumClock = new();
    readonly CancellationTokenSource _stop = new();
    readonly Grain _grain = new();
    readonly WakingTime _time = new(TimeProvider.System);
    ScriptedLog _log = null!; // InitializeAsync sets both
    ClusterStore _store = null!;
    Task _session = Task.CompletedTask;
    long _sequence;

    Node Stored => Assert.IsType<Node>(_store.Current.Find(Described.Key));

    [Fact]
    public async Task No_heartbeat_waits_for_Orleans_and_calls_to_it_do_not_pile_up()
    {
        for (var beat = 0; beat < 20; beat++)
            Assert.True(await IsAcknowledgedAsync());
        Assert.InRange(_grain.Calls, 1, 19);
    }

    [Fact]
    public async Task An_agent_that_is_two_releases_behind_is_refused_with_the_way_to_upgrade()
    {
        Node old = new()
        {
            Metadata = new() { Name = "n2" },
            Status = new() { NodeInfo = new() { AgentVersion = "0.3.0+c348c402" } },
        };
        var sent = Channel.CreateUnbounded<AgentMessage>();
        await sent.Writer.WriteAsync(new() { Hello = new() { Node = old.ToMessage() } });

        var refusal = await Assert.ThrowsAsync<RpcException>(() =>
            NewSession().RunAsync(new(Purpose.Agent, old.Name, ""), new Reader(sent.Reader), _received, _stop.Token)
        );

        Assert.Contains("Upgrade all machines to 0.4 first", refusal.Status.Detail, StringComparison.Ordinal);
        Assert.Null(_store.Current.Find(old.Key));
    }

    [Fact]
    public async Task The_whole_fence_is_granted_only_when_no_server_of_the_last_release_is_left()
    {
        ServerInfo other = new("s2", "127.0.0.2:1", "https://127.0.0.2:2", "0.4.0");
        await WriteAsync(new Create(other.ToRecord()));
        Assert.Equal(5, await GrantedAsync());
        await WriteAsync((other with { Version = "0.5.0" }).Put(_store.Current)!); // it has changed
        Assert.Equal(27, await GrantedAsync());

        async Task<double> GrantedAsync()
        {
            Send(new() { Beat = new() { Sequence = ++_sequence } });
            return (await ReceiveUntilAsync(message => message.Beat is not null))[^1].Beat.FenceDelaySeconds;
        }
    }

    [Fact]
    public async Task A_node_that_the_log_has_as_silent_gets_no_acknowledgement()
    {
        Condition silent = new() { Type = NodeConditions.Ready, Status = ConditionStatus.Unknown };
        await WriteAsync(new UpdateStatus(Stored with { Status = Stored.Status with { Conditions = [silent] } }));
        Assert.False(await IsAcknowledgedAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_heartbeat_ends_the_session_of_a_node_that_has_a_newer_one_or_was_removed(bool isRemoved)
    {
        await WriteAsync(isRemoved ? new Delete(Described.Key) : new OpenSession(Stored));
        Send(new() { Beat = new() { Sequence = ++_sequence } });
        var ended = await Assert.ThrowsAsync<RpcException>(() => _session);
        Assert.Equal(StatusCode.Aborted, ended.StatusCode);
        _session = Task.CompletedTask;
    }

    [Theory]
    [InlineData(10, 32)]
    [InlineData(40, 40)]
    [InlineData(null, null)]
    public void An_agent_that_is_rolled_back_cannot_shorten_its_promise(int? said, int? counted)
    {
        var known = Described with { Status = new() { MovableFenceSeconds = 32 } };
        Assert.Equal(
            counted,
            new NodeStatus { FenceSeconds = said }
                .PromisingNoSoonerThan(known)
                .FenceSeconds
        );
    }

    [Fact]
    public async Task A_server_without_a_quorum_acknowledges_nothing()
    {
        Assert.True(await IsAcknowledgedAsync());
        _log.Leader = null;
        _quorumClock.Advance(ClusterTiming.QuorumValidity);
        Assert.False(await IsAcknowledgedAsync());
    }

    public async Task InitializeAsync()
    {
        _store = await ScriptedLog.OpenStoreAsync(opened: log => _log = log);
        Send(new() { Hello = new() { Node = Described.ToMessage() } });
        Identity agent = new(Purpose.Agent, Described.Name, "");
        _session = NewSession().RunAsync(agent, new Reader(_sent.Reader), _received, _stop.Token);
        await ReceiveUntilAsync(message => message.Welcome is not null);
    }

    public async Task DisposeAsync()
    {
        await _stop.CancelAsync();
        await _session;
        await _store.DisposeAsync();
    }

    public void Dispose()
    {
        _stop.Dispose();
        _time.Dispose();
    }

    AgentSession NewSession()
    {
        var clock = TimeProvider.System;
        ControlPlaneOptions options = new("s1", new Uri("https://127.0.0.1:2")) { NodeLease = TimeSpan.FromHours(1) }; // the longest wait for a grain
        NodeLeases leases = new(_store, options, _time);
        NodeSessions sessions = new(leases, _grain, new(_store, _quorumClock), _store, null!, options); // no peer is asked
        TestTrust trust = new();
        return new(
            _store,
            sessions,
            new(sessions, null!, options, clock), // no call is forwarded to a peer
            new(_store, options, clock),
            new(_store, options, clock),
            new(new(_store, trust, clock), clock),
            options,
            clock,
            NullLogger<AgentSession>.Instance
        )
        {
            Watermarks = new(trust.Seal, trust.Open, NullLogger.Instance),
        };
    }

    async Task<bool> IsAcknowledgedAsync()
    {
        Send(new() { Beat = new() { Sequence = ++_sequence } });
        return await CountAcknowledgementsAsync() > 0;
    }

    /// <summary>A report is confirmed after all that was sent for earlier heartbeats.</summary>
    async Task<int> CountAcknowledgementsAsync()
    {
        Send(new() { Report = new() });
        var messages = await ReceiveUntilAsync(message => message.Reported is not null);
        return messages.Count(message => message.Beat is not null);
    }

    async Task<List<ServerMessage>> ReceiveUntilAsync(Func<ServerMessage, bool> isLast)
    {
        List<ServerMessage> messages = [];
        do messages.Add(await _received.NextAsync());
        while (!isLast(messages[^1]));
        return messages;
    }

    void Send(AgentMessage message) => Assert.True(_sent.Writer.TryWrite(message));

    async Task WriteAsync(Operation operation) =>
        Assert.IsType<Applied>(
            await _store.WriteAsync(
                new Command($"{Guid.NewGuid()}", DateTimeOffset.UnixEpoch, "test") { Operations = [operation] }
            )
        );

    sealed class Grain : ISessionDirectory, INodeSession
    {
        public int Calls { get; private set; }

        public Func<string, INodeSession>? Grains => _ => this;

        public Task Open(long epoch, string holder) => Hang<bool>();

        public Task<bool> Beat(long epoch, string holder) => Hang<bool>();

        public Task<SessionLease> Observe() => Hang<SessionLease>();

        Task<T> Hang<T>()
        {
            Calls++;
            return new TaskCompletionSource<T>().Task;
        }
    }

    sealed class Reader(ChannelReader<AgentMessage> messages) : IAsyncStreamReader<AgentMessage>
    {
        public AgentMessage Current { get; private set; } = new();

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            Current = await messages.ReadAsync(cancellationToken);
            return true;
        }
    }
}
