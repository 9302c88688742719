using System.Text.Json;
using System.Threading.Channels;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.Contracts.Security;
using Orchestrator.ControlPlane.Metrics;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Outcomes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Values;
using Orchestrator.Reconcile.Evictions;
using Orchestrator.Reconcile.Nodes;
using Orchestrator.Reconcile.Pods;
using Orchestrator.Reconcile.Volumes.Inventory;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Security;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Nodes;

/// <summary>
/// One session of one node, from hello to hang-up: beats renew the lease, reports become status (fenced by the session's epoch), and the agent
/// hears of its pods and of the other nodes.
/// </summary>
sealed partial class AgentSession(
    ClusterStore store, NodeSessions sessions, NodeCalls calls, SharedPeers peers, HeardMetrics metrics, PodTokens tokens, ControlPlaneOptions options, TimeProvider clock, ILogger<AgentSession> log)
{
    /// <summary>Messages waiting to be sent; an agent that does not read them is hung up on.</summary>
    const int Window = 256;

    /// <summary>Pods whose news are written in one command, which has to stay small.</summary>
    const int PodsTogether = 64;

    /// <summary>How long a session that is over waits for an agent to read what is being sent.</summary>
    static readonly TimeSpan LastWrite = TimeSpan.FromSeconds(5);

    readonly ClockSkew _skew = new();
    readonly Channel<ServerMessage> _outgoing = Channel.CreateBounded<ServerMessage>(Window);

    /// <summary>What is to be written to the store, which may take as long as an election; beats are answered meanwhile.</summary>
    readonly Channel<(AgentMessage Message, DateTimeOffset At)> _heard = Channel.CreateBounded<(AgentMessage, DateTimeOffset)>(Window);

    /// <summary>From the hello. It is stripped from the log while an older server is a member, so heartbeats write it again.</summary>
    int? _movableFenceSeconds;
    IEnumerable<string> _registeredResources = [];

    /// <summary>Null until the first report of this session.</summary>
    volatile List<Outcome>? _selfTests;

    /// <param name="caller">The agent's certificate. It names the only node that it may speak for.</param>
    public async Task RunAsync(Identity caller, IAsyncStreamReader<AgentMessage> incoming, IServerStreamWriter<ServerMessage> outgoing, CancellationToken token)
    {
        if (!await incoming.MoveNext(token) || incoming.Current.Hello?.Node is not { } hello)
            throw RpcErrors.Invalid("the first message of a session must be a hello");
        if (hello.Name != caller.Name) throw NotYours($"node {hello.Name} is not {caller.Name}: an agent may act only for its own node");
        var described = Described(hello.ToResource<Node>(), caller.Name);
        if (ClusterVersion.Refusal($"node {caller.Name}", described.Status.NodeInfo.AgentVersion) is { } tooOld) throw Servers.OldPeers.Refuse(options, caller.Name, tooOld);
        _knowsEncryption = incoming.Current.Hello.KnowsEncryption;
        _inventory = InventoryIn(incoming.Current.Hello.Volumes);
        _presented = incoming.Current.Hello.Watermark;
        var session = await RpcErrors.Translated(() => OpenAsync(described, caller.Purpose == Purpose.Server, incoming.Current.Hello.Starts, incoming.Current.Hello.AddressLost, token));
        Opened(session.Node, session.Epoch);
        calls.Attach(session.Node, _outgoing.Writer);
        using var over = CancellationTokenSource.CreateLinkedTokenSource(token);
        using var feed = new PodFeed(store, tokens, session.Node, _outgoing.Writer, clock) { KnowsIsolation = incoming.Current.Hello.KnowsIsolation };
        var loops = new[] { SendAsync(outgoing, over.Token), peers.FollowAsync(_outgoing.Writer, over.Token), feed.FollowAsync(over.Token), ReceiveAsync(session, feed, incoming, over.Token), TakeAsync(session, over.Token) };
        try
        {
            await await Task.WhenAny(loops);
        }
        catch (Exception ended) when (ended is OperationCanceledException or IOException || (ended is InvalidOperationException && token.IsCancellationRequested))
        {
            // The agent hung up.
        }
        catch (Exception failure) when (RpcErrors.Translation(failure) is { } translated)
        {
            throw translated;
        }
        finally
        {
            calls.Detach(session.Node, _outgoing.Writer);
            _outgoing.Writer.TryComplete();
            await over.CancelAsync();
            await Task.WhenAll(loops.Select(loop => loop.ContinueWith(static _ => { }, TaskScheduler.Default)));
            Closed(session.Node, session.Epoch);
        }
    }

    /// <summary>What an agent may say of its node, and nothing else: it may be in somebody else's hands.</summary>
    static Node Described(Node said, string name) => new()
    {
        Metadata = new ObjectMeta { Name = name, Labels = said.Metadata.Labels.Where(label => label.Value is not null).ToDictionary(StringComparer.Ordinal) },
        Spec = new NodeSpec { Taints = [.. said.Spec.Taints.OfType<Taint>()] },
        Status = new NodeStatus
        {
            Capacity = Amounts(said.Status.Capacity),
            Allocatable = Amounts(said.Status.Allocatable),
            Addresses = [.. said.Status.Addresses.OfType<NodeAddress>()],
            Networks = [.. said.Status.Networks.OfType<string>()],
            NodeInfo = said.Status.NodeInfo,
            FenceSeconds = said.Status.FenceSeconds,
            MovableFenceSeconds = said.Status.MovableFenceSeconds,
        },
    };

    static Dictionary<string, Quantity> Amounts(IReadOnlyDictionary<string, Quantity> said) => said.Where(each => each.Value.Value >= 0).ToDictionary(StringComparer.Ordinal);

    async Task<NodeSession> OpenAsync(Node said, bool isServer, bool starts, bool isAddressLost, CancellationToken token)
    {
        _registeredResources = said.Status.Allocatable.Keys;
        var state = await ReadForOpeningAsync(said.Name, token); // an older one may not know yet who had the name before
        if (Succession.Awaited(state, said.Name, MemberRecord.Of(state, said.Name)?.Follows ?? 0) is { Count: > 0 } pods)
            throw RpcErrors.Unavailable($"{string.Join(", ", pods.Select(pod => pod.Key))} may still be running on the previous machine named {said.Name}; this one is admitted once those are fenced");
        await CheckMachineAsync(state, said, isAddressLost, token);
        await CheckEncryptionAsync(state, said.Name, token);
        var known = state.Find<Node>(Node.KindName, "", said.Name);
        said = said with { Status = ExtendedResources.CarriedOver(said.Status, known?.Status).PromisingNoSoonerThan(known) };
        _movableFenceSeconds = said.Status.MovableFenceSeconds;
        var unlabelled = said with { Metadata = new ObjectMeta { Name = said.Name, Uid = known?.Metadata.Uid ?? Guid.NewGuid().ToString() } };
        var (node, rejected) = NodeLabels.Apply(known is null ? unlabelled : ExpectedNodes.Arrived(known, said), said.Metadata.Labels, isServer);
        if (starts && rejected.Count > 0) LabelsRejected(said.Name, string.Join(", ", rejected));
        var updates = starts && NodeDrain.Undo(state.With(node), said.Name) is [_, ..] undone ? undone : known is null || ReferenceEquals(node, known) ? [] : [new Update(node)];
        var command = new Command(Guid.NewGuid().ToString("N"), clock.GetUtcNow(), $"node/{said.Name}") { Operations = known is null ? [new Expect(node.Key, 0), new OpenSession(node)] : [.. updates, new OpenSession(unlabelled)] };
        var result = await store.WriteAsync(command with { Operations = [.. command.Operations, .. InventoryWrites(state, said.Name), .. Watermarks.Expect(state, said.Name, _presented, NewUid)] }, token);
        if (result is Conflict or AlreadyExists or NotFound) throw RpcErrors.Unavailable($"node {said.Name} was modified while its session opened; retry");
        if (result is not Applied applied) throw RpcErrors.Of(result);
        if (store.Current.Revision < applied.Revision) throw RpcErrors.Unavailable("this server is lagging; connect to another one"); // an old list would end some and revive others
        NodeSession session = new(said.Name, applied.Revision);
        sessions.Renew(session);
        await _outgoing.Writer.WriteAsync(new ServerMessage
        {
            Welcome = new Welcome { SessionEpoch = applied.Revision, Server = options.ServerName, LeaseSeconds = options.NodeLease.TotalSeconds },
        }, token);
        return session;
    }

    async Task SendAsync(IServerStreamWriter<ServerMessage> outgoing, CancellationToken token)
    {
        // A write that is called off resets the stream, and the agent would not hear why its session is over.
        using var givenUp = new CancellationTokenSource();
        await using var ending = token.Register(() => givenUp.CancelAfter(LastWrite));
        await foreach (var message in _outgoing.Reader.ReadAllAsync(token)) await outgoing.WriteAsync(message, givenUp.Token);
    }

    async Task ReceiveAsync(NodeSession session, PodFeed feed, IAsyncStreamReader<AgentMessage> incoming, CancellationToken token)
    {
        while (await incoming.MoveNext(token))
        {
            var (message, now) = (incoming.Current, clock.GetUtcNow());
            switch (message.MessageCase)
            {
                case AgentMessage.MessageOneofCase.Beat:
                    await AnswerAsync(session, feed, message.Beat, token);
                    // Behind a slow disk they must not fill the queue and block this loop. The next one says the same.
                    if (_heard.Reader.Count < Window / 2) await _heard.Writer.WriteAsync((message, now), token);
                    break;
                case AgentMessage.MessageOneofCase.Report:
                    await _heard.Writer.WriteAsync((message, now), token);
                    break;
                case AgentMessage.MessageOneofCase.Metrics:
                    _selfTests = [.. (message.Metrics.Outcomes?.Outcomes ?? []).Take(OutcomeLog.MaxReported).Where(each => NodeFitness.Reads(each.Check)).Select(each => each.ToOutcome())];
                    metrics.Outcomes.FromAgent(session.Node, message.Metrics.Outcomes, store.Current);
                    metrics.Heard(session.Node, message.Metrics);
                    break;
                case AgentMessage.MessageOneofCase.Hello or AgentMessage.MessageOneofCase.None:
                    throw RpcErrors.Invalid("a session has exactly one hello, at its start");
            }
        }
    }

    /// <summary>Writes what was heard, in its order. What is left when the agent hangs up it tells again in its next session.</summary>
    async Task TakeAsync(NodeSession session, CancellationToken token)
    {
        await foreach (var (message, at) in _heard.Reader.ReadAllAsync(token))
        {
            if (message.Beat is not null) await TakeKeysAsync(session, message.Beat.WireGuard, token);
            if (message.Beat is { } beat) await TakeAsync(session, beat, at, token);
            if (message.Beat?.Storage is { } storage) await TakeAsync(session, storage, token);
            if (message.Beat is not null) await TakeInventoryAsync(session, message.Beat.Volumes, token);
            if (message.Report is not { } report) continue;
            await Task.WhenAll(report.Pods.Chunk(PodsTogether).Select(together => TakeAsync(session, together, token)));
            await _outgoing.Writer.WriteAsync(new ServerMessage { Reported = new Reported { Sequence = report.Sequence } }, token);
        }
    }

    /// <summary>Pods that come together cost one command. One that has gone or changed meanwhile would have the others refused: each is then written by itself.</summary>
    async Task TakeAsync(NodeSession session, PodReport[] reports, CancellationToken token)
    {
        var read = reports.Select(report => OperationsOfAsync(session, report, token)).ToList();
        await Task.WhenAll(read.Cast<Task>()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var valid = reports.Zip(read).Where(each => each.Second.IsCompletedSuccessfully)
            .SelectMany(each => each.Second.Result, (each, operation) => (Report: each.First, Operation: operation))
            .ToList();
        // Deletions by themselves: a disk that is almost full still takes them.
        var writes = valid
            .GroupBy(each => each.Operation is Delete)
            .Select(kind => kind.Key ? WriteAllAsync(session, [.. kind.Select(each => each.Operation)], token) : WriteStatusesAsync(session, [.. kind], token));
        await Task.WhenAll(writes.Concat(read)); // a report that says what it may not ends the session, but keeps no other from being heard
    }

    async Task WriteStatusesAsync(NodeSession session, List<(PodReport Report, Operation Operation)> statuses, CancellationToken token)
    {
        if (await WriteAsync(session, [.. statuses.Select(each => each.Operation)], token)) return;
        await store.ReadAsync(token);
        await Task.WhenAll(statuses.Select(each => RetryStatusAsync(session, each.Report, token)));
    }

    /// <summary>Merges the status again after each conflict with another writer.</summary>
    async Task RetryStatusAsync(NodeSession session, PodReport report, CancellationToken token)
    {
        for (var conflicts = 1; await OperationsOfAsync(session, report, token, conflicts) is [UpdateStatus status, ..]; conflicts++)
        {
            if (await WriteAsync(session, [status], token)) return;
            await store.ReadAsync(token);
        }
    }

    async Task WriteAllAsync(NodeSession session, List<Operation> operations, CancellationToken token)
    {
        if (!await WriteAsync(session, operations, token) && operations.Count > 1)
            await Task.WhenAll(operations.Select(operation => WriteAsync(session, [operation], token)));
    }

    /// <summary>What a report comes to; nothing for a pod that is gone, which needs no status.</summary>
    async Task<IReadOnlyList<Operation>> OperationsOfAsync(NodeSession session, PodReport report, CancellationToken token, int conflicts = 0)
    {
        var key = new ResourceKey(Pod.KindName, report.Namespace, report.Name);
        // What this server has not heard of yet is looked for where it must be.
        var pod = store.Current.Find(key) ?? (await store.ReadAsync(token)).Find(key);
        if (pod is not Pod { } told || told.Metadata.Uid != report.Uid) return [];
        if (told.Spec.NodeName != session.Node) throw NotYours($"{key} is not a pod of node {session.Node}");
        return PodReports.ToOperations(told, report.Removed, () => StatusOf(report.Status.Span), conflicts);
    }

    /// <summary>False when a pod among them is gone or has changed: then nothing was written.</summary>
    async Task<bool> WriteAsync(NodeSession session, IReadOnlyList<Operation> operations, CancellationToken token)
    {
        var command = new Command(Guid.NewGuid().ToString("N"), clock.GetUtcNow(), $"node/{session.Node}")
        {
            Fence = new Fence { Session = session },
            Operations = operations,
        };
        switch (await store.WriteAsync(command, token))
        {
            case Applied:
                return true;
            case NotFound or Conflict or AlreadyExists:
                return false;
            case Fenced:
                Superseded(session.Node, session.Epoch);
                throw new RpcException(new Status(StatusCode.Aborted, $"node {session.Node} has opened a newer session"));
            case var refused:
                throw RpcErrors.Of(refused);
        }
    }

    // A list with nothing in a place would end whoever reads it, on every server.
    static PodStatus StatusOf(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json);
        while (reader.Read())
            if (reader.TokenType == JsonTokenType.Null) throw RpcErrors.Invalid("a pod's status must not be null");
        return ModelJson.Decode<PodStatus>(json);
    }

    /// <summary>What the node is short of, and that its clock is off, becomes its conditions. What can't be written now is told again with the next beat.</summary>
    async Task TakeAsync(NodeSession session, Beat beat, DateTimeOffset at, CancellationToken token)
    {
        var now = clock.GetUtcNow();
        var ahead = beat.UnixMilliseconds > 0 ? _skew.Heard(DateTimeOffset.FromUnixTimeMilliseconds(beat.UnixMilliseconds), at) : null;
        if (store.Current.Find<Node>(Node.KindName, "", session.Node) is not { } node) return;
        var pressed = NodePressure.Told(node, beat.Pressures, now);
        pressed = DiskPressure.WithSummary(pressed ?? node, beat.DiskSummary) ?? pressed;
        var skewed = ahead is { } known ? ClockSkew.Told(pressed ?? node, known, now) : null;
        var told = HostReports.AfterHeartbeat(store.Current, skewed ?? pressed ?? node, beat.Unreachable.Select(peer => (peer.Name, peer.Tunnelled)), beat.ShuttingDown, now);
        var devices = beat.Devices.Select(each => new DeviceReport(each.Resource, each.Count, each.Unhealthy, each.Missing));
        told = ExtendedResources.AfterHeartbeat(told, devices, _registeredResources, now);
        told = NodePressure.WithRelief(told, beat.RelievedOf);
        told = WithEncryption(told, beat.WireGuard, now);
        told = HostReports.WithFailedLoops(told, beat.FailedLoops, now);
        if (_selfTests is { } tests) told = NodeFitness.After(store.Current, told, tests, now);
        if (node.Status.MovableFenceSeconds != _movableFenceSeconds) told = told with { Status = told.Status with { MovableFenceSeconds = _movableFenceSeconds } };
        if (ReferenceEquals(told, node)) return;
        var command = new Command(Guid.NewGuid().ToString("N"), now, $"node/{session.Node}") { Fence = new Fence { Session = session }, Operations = [new UpdateStatus(told) { WithMetadata = !ReferenceEquals(told.Metadata, node.Metadata) }] };
        try
        {
            if (await store.WriteAsync(command, token) is not Applied) return;
            if (pressed is not null) Pressed(session.Node, beat.Pressures.Count == 0 ? "nothing" : string.Join(", ", beat.Pressures));
            if (skewed is not null && told.Status.Conditions.Find(NodeConditions.ClockSkewed) is { } condition) Skewed(session.Node, condition.Message ?? "");
        }
        catch (StoreUnavailableException)
        {
            // As said above.
        }
    }

    static RpcException NotYours(string why) => new(new Status(StatusCode.PermissionDenied, why));

    [LoggerMessage(EventIds.NodePressed, LogLevel.Warning, "Node {Node} has the pressure conditions {Pressures}")]
    partial void Pressed(string node, string pressures);

    [LoggerMessage(2120, LogLevel.Warning, "Node {Node} may not set these labels, which are protected or an administrator's: {Labels}. Use `orch label node`")]
    partial void LabelsRejected(string node, string labels);

    [LoggerMessage(EventIds.NodeSkewed, LogLevel.Warning, "Node {Node}: {What}")]
    partial void Skewed(string node, string what);

    [LoggerMessage(EventIds.SessionOpened, LogLevel.Information, "Node {Node} has opened session {Epoch}")]
    partial void Opened(string node, long epoch);

    [LoggerMessage(EventIds.SessionClosed, LogLevel.Information, "Session {Epoch} of node {Node} ended")]
    partial void Closed(string node, long epoch);

    [LoggerMessage(EventIds.SessionSuperseded, LogLevel.Information, "Session {Epoch} of node {Node} has been superseded by a newer one")]
    partial void Superseded(string node, long epoch);

    [LoggerMessage(EventIds.SessionUnavailable, LogLevel.Warning, "The lease of node {Node} could not be renewed: {Because}")]
    partial void LeaseUnavailable(string node, string because);
}
