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
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Peering;
using Orchestrator.Store;
using Orchestrator.Testing;

namespace Orchestrator.ControlPlane.Tests.Nodes;

/// <summary>Which heartbeats a server acknowledges while the node's grain is on a server that hangs.</summary>
public sealed class UnreachableLeaseTests : IAsyncLifetime, IDisposable
{
    static readonly Node Described = new() { Metadata = new() { Name = "n1" } };

    readonly Channel<AgentMessage> _sent = Channel.CreateUnbounded<AgentMessage>();
    readonly Answers<ServerMessage> _received = new();
    readonly FakeTimeProvider _quorumClock = new();
    readonly CancellationTokenSource _stop = new();
    readonly Grain _grain = new();
    ScriptedLog _log = null!; // InitializeAsync sets both
    ClusterStore _store = null!;
    Task _session = Task.CompletedTask;
    long _sequence;

    Node Stored => Assert.IsType<Node>(_store.Current.Find(Described.Key));

    [Fact]
    public async Task Heartbeats_are_acknowledged_until_the_fault_may_be_this_servers()
    {
        for (var beat = 0; beat < 4; beat++)
            Assert.True(await IsAcknowledgedAsync());
        Assert.False(await IsAcknowledgedAsync());

        _grain.Renew = () => Task.FromResult(true);
        Assert.True(await IsAcknowledgedAsync());
    }

    [Fact]
    public async Task A_slow_renewal_neither_delays_nor_repeats_the_acknowledgement()
    {
        TaskCompletionSource<bool> renewal = new();
        _grain.Renew = () => renewal.Task;
        Send(new() { Beat = new() { Sequence = ++_sequence } });
        await ReceiveUntilAsync(message => message.Beat is not null);

        renewal.SetResult(true);
        Assert.Equal(0, await CountAcknowledgementsAsync());
    }

    [Fact]
    public async Task A_node_that_the_log_has_as_silent_gets_no_acknowledgement()
    {
        Condition silent = new() { Type = NodeConditions.Ready, Status = ConditionStatus.Unknown };
        await WriteAsync(new UpdateStatus(Stored with { Status = Stored.Status with { Conditions = [silent] } }));
        Assert.False(await IsAcknowledgedAsync());
    }

    [Fact]
    public async Task A_superseded_session_gets_no_acknowledgement()
    {
        await WriteAsync(new OpenSession(Stored));
        Assert.False(await IsAcknowledgedAsync());
    }

    [Fact]
    public async Task A_removed_node_gets_no_acknowledgement()
    {
        await WriteAsync(new Delete(Described.Key));
        Assert.False(await IsAcknowledgedAsync());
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
        var clock = TimeProvider.System;
        _store = await ScriptedLog.OpenStoreAsync(opened: log => _log = log);
        ControlPlaneOptions options = new("s1", new Uri("https://127.0.0.1:2"));
        NodeSessions sessions = new(_grain, new MajorityContact(_store, _quorumClock), options);
        TestTrust trust = new();
        AgentSession session = new(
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

        Send(new() { Hello = new() { Node = Described.ToMessage() } });
        Identity agent = new(Purpose.Agent, Described.Name, "");
        _session = session.RunAsync(agent, new Reader(_sent.Reader), _received, _stop.Token);
        await ReceiveUntilAsync(message => message.Welcome is not null);
    }

    public async Task DisposeAsync()
    {
        await _stop.CancelAsync();
        await _session;
        await _store.DisposeAsync();
    }

    public void Dispose() => _stop.Dispose();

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
            await _store.WriteAsync(new Command("c", DateTimeOffset.UnixEpoch, "test") { Operations = [operation] })
        );

    sealed class Grain : ILeaseHost, INodeSession
    {
        public Func<Task<bool>> Renew { get; set; } = () => Task.FromException<bool>(new TimeoutException());

        public LocalLeases? Local => null;

        public Func<string, INodeSession>? Grains => _ => this;

        public bool IsDead(string server) => false;

        public Task Open(long epoch, string holder) => Renew();

        public Task<bool> Beat(long epoch, string holder) => Renew();

        public Task<SessionLease> Observe() => Task.FromException<SessionLease>(new TimeoutException());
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
