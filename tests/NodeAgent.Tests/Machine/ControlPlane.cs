using System.Collections.Concurrent;
using System.Net;
using System.Threading.Channels;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orchestrator.Contracts;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Testing;

namespace Orchestrator.NodeAgent.Tests.Machine;

/// <summary>
/// A server that speaks the nodes' protocol for one node: it tells the pods a test wants and keeps what is reported.
/// </summary>
sealed class ControlPlane : Nodes.NodesBase, IAsyncDisposable
{
    /// <summary>What an agent may send of a call before it is read.</summary>
    public const int WindowKibibytes = 768;

    readonly WebApplication _app;
    readonly ConcurrentDictionary<string, Pod> _pods = new();
    readonly ConcurrentDictionary<string, PodStatus> _statuses = new();
    readonly ConcurrentDictionary<ResourceKey, Resource> _contents = new();
    readonly ConcurrentDictionary<string, TaskCompletionSource<ServedCall>> _calls = new();
    readonly Lock _telling = new();
    volatile Peers _peers;
    Channel<ServerMessage>? _session;
    long _epoch;
    long _callNumber;
    int _withdrawalsAsked, _beats;

    ControlPlane(WebApplication app, Peers peers) => (_app, _peers) = (app, peers);

    public Uri Address => new(_app.Urls.First());

    public Hello? LastHello { get; private set; }

    /// <summary>What the node last said that it is short of.</summary>
    public IReadOnlyList<string> Pressures { get; private set; } = [];

    public Beat LastHeartbeat { get; private set; } = new();

    /// <summary>What the node last said of its drivers and volumes.</summary>
    public StorageReport? Storage { get; private set; }

    public NodeMetrics? Metrics { get; private set; }

    /// <summary>Completes when a heartbeat has come that was sent after now.</summary>
    public Task NextBeatAsync()
    {
        var later = Volatile.Read(ref _beats) + 2;
        return Eventually.HoldsAsync(() => Volatile.Read(ref _beats) >= later, "a heartbeat");
    }

    /// <summary>True rejects new sessions as those of a clone.</summary>
    public bool RejectsAsClone { get; set; }

    /// <summary>False renews no leases.</summary>
    public bool AnswersBeats { get; set; } = true;

    /// <summary>Zero, as from release 0.4, grants the short one.</summary>
    public TimeSpan FenceDelay { get; set; } = Model.Nodes.ClusterTiming.FenceDelay;

    /// <summary>False can't say whether anybody sends to a pod.</summary>
    public bool KnowsWithdrawals { get; set; } = true;

    public int WithdrawalsAsked => Volatile.Read(ref _withdrawalsAsked);

    public static async Task<ControlPlane> StartAsync(Peers peers)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.Limits.Http2.InitialStreamWindowSize = WindowKibibytes * 1024;
            kestrel.Listen(IPAddress.Loopback, 0, listen => listen.Protocols = HttpProtocols.Http2);
        });
        builder.Services.AddGrpc();
        ControlPlane? self = null;
        builder.Services.AddSingleton(_ => self!);
        var app = builder.Build();
        self = new ControlPlane(app, peers);
        app.MapGrpcService<ControlPlane>();
        await app.StartAsync();
        return self;
    }

    /// <summary>This cluster has one node and no services: nobody sends to a pod.</summary>
    public override Task<WithdrawnReply> Withdrawn(WithdrawnRequest request, ServerCallContext context)
    {
        Interlocked.Increment(ref _withdrawalsAsked);
        return KnowsWithdrawals ? Task.FromResult(new WithdrawnReply()) : throw new RpcException(new Status(StatusCode.Unavailable, "there is no leader"));
    }

    /// <summary>The token is the status to respond with. With any other, this is a server that lacks the method.</summary>
    public override Task<KubeletReview> ReviewKubeletRequest(KubeletRequest request, ServerCallContext context) =>
        int.TryParse(request.BearerToken, out var status) ? Task.FromResult(new KubeletReview { Status = status }) : base.ReviewKubeletRequest(request, context);

    /// <summary>The cluster gets a second node.</summary>
    public void AddNode()
    {
        _peers = _peers.Clone();
        _peers.Nodes.Add(new PeerNode { Name = "n2" });
        _session?.Writer.TryWrite(new ServerMessage { Peers = _peers });
    }

    /// <summary>What each session is told of services when it begins.</summary>
    public IReadOnlyList<Resource> Services { get; set; } = [];

    public override async Task Network(
        IAsyncStreamReader<NetworkApplied> requestStream,
        IServerStreamWriter<NetworkChange> responseStream,
        ServerCallContext context
    )
    {
        if (Services.Count == 0) throw new RpcException(new Status(StatusCode.Unimplemented, "there are no services"));
        await responseStream.WriteAsync(
            new NetworkChange
            {
                Whole = true,
                Revision = 1,
                Put = { Services.Select(each => each.ToMessage()) },
            }
        );
        await foreach (var applied in requestStream.ReadAllAsync(context.CancellationToken))
            Assert.InRange(applied.Revision, 0, 1);
    }

    public void Want(Pod pod)
    {
        _pods[pod.Metadata.Uid!] = pod;
        TellPods();
    }

    /// <summary>Knows nothing of a pod any more, though nobody has said that it has stopped: as after a deletion by force.</summary>
    public void Forget(Pod pod)
    {
        _pods.TryRemove(pod.Metadata.Uid!, out _);
        TellPods();
    }

    /// <summary>Makes a ConfigMap or Secret, or changes it.</summary>
    public void Put(Resource content)
    {
        _contents[content.Key] = content;
        TellPods();
    }

    /// <summary>Asks for a pod to go, with a grace.</summary>
    public void Delete(Pod pod, long graceSeconds) => Want(pod with
    {
        Metadata = pod.Metadata with { DeletionTimestamp = DateTimeOffset.UtcNow.AddSeconds(graceSeconds), DeletionGracePeriodSeconds = graceSeconds },
    });

    public PodStatus? StatusOf(Pod pod) => _statuses.GetValueOrDefault(pod.Metadata.Uid!);

    public bool HasSession => _session is not null;

    /// <summary>How many there have been.</summary>
    public long Sessions => Volatile.Read(ref _epoch);

    public bool IsGone(Pod pod) => !_pods.ContainsKey(pod.Metadata.Uid!);

    public Task<PodStatus> UntilAsync(Pod pod, Func<PodStatus, bool> condition, string what) => Eventually.GetAsync(
        () => StatusOf(pod) is { } status && condition(status) ? status : null, what, () => $"last status: {Text(StatusOf(pod))}");

    public async Task<ServedCall> CallAsync(Call call)
    {
        call.Id = Interlocked.Increment(ref _callNumber).ToString();
        TaskCompletionSource<ServedCall> served = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _calls[call.Id] = served;
        var session = await Eventually.GetAsync(() => _session, "a session");
        session.Writer.TryWrite(new ServerMessage { Call = call });
        return await served.Task.WaitAsync(TimeSpan.FromSeconds(30));
    }

    public override async Task Session(IAsyncStreamReader<AgentMessage> requestStream, IServerStreamWriter<ServerMessage> responseStream, ServerCallContext context)
    {
        if (RejectsAsClone) throw new RpcException(new Status(StatusCode.AlreadyExists, "a clone"));
        var outgoing = Channel.CreateUnbounded<ServerMessage>();
        outgoing.Writer.TryWrite(new ServerMessage { Welcome = new Welcome { SessionEpoch = Interlocked.Increment(ref _epoch), Server = "test", LeaseSeconds = 5 } });
        outgoing.Writer.TryWrite(new ServerMessage { Peers = _peers });
        _session = outgoing;
        TellPods();
        var sending = SendAsync(outgoing.Reader, responseStream, context.CancellationToken);
        try
        {
            while (await requestStream.MoveNext(context.CancellationToken))
                Take(requestStream.Current, outgoing);
        }
        catch (Exception e) when (e is OperationCanceledException or IOException)
        {
        }

        // What the next session reports is news, however equal.
        if (Interlocked.CompareExchange(ref _session, null, outgoing) == outgoing) _statuses.Clear();
        outgoing.Writer.TryComplete();
        await sending;
    }

    public override async Task Serve(IAsyncStreamReader<Frame> requestStream, IServerStreamWriter<Frame> responseStream, ServerCallContext context)
    {
        await requestStream.MoveNext(context.CancellationToken);
        ServedCall served = new(requestStream, responseStream);
        _calls[requestStream.Current.CallId].SetResult(served);
        await served.Done.WaitAsync(context.CancellationToken);
    }

    void Take(AgentMessage message, Channel<ServerMessage> outgoing)
    {
        Metrics = message.Metrics ?? Metrics;
        if (message.Hello is { } hello)
            LastHello = hello;
        if (message.Beat is { } told)
        {
            (Pressures, Storage, LastHeartbeat) = ([.. told.Pressures], told.Storage, told);
            Interlocked.Increment(ref _beats);
        }

        if (message.Beat is { } beat && AnswersBeats)
            outgoing.Writer.TryWrite(new ServerMessage { Beat = new(beat) { FenceDelaySeconds = FenceDelay.TotalSeconds } });
        if (message.Report is not { } report)
            return;
        foreach (var pod in report.Pods)
        {
            _statuses[pod.Uid] = ModelJson.Decode<PodStatus>(pod.Status.Span);
            if (pod.Removed)
                _pods.TryRemove(pod.Uid, out _);
        }

        outgoing.Writer.TryWrite(new ServerMessage { Reported = new Reported { Sequence = report.Sequence } });
    }

    void TellPods()
    {
        // One after the other, so that an older list is never sent after a newer one.
        lock (_telling)
        {
            Orchestrator.Contracts.Contents contents = new();
            contents.Contents_.AddRange(_contents.Values.Select(content => content.ToMessage()));
            _session?.Writer.TryWrite(new ServerMessage { Contents = contents });
            Orchestrator.Contracts.Pods all = new() { Services = Services.Count > 0 ? 1 : 0 };
            all.Pods_.AddRange(_pods.Values.Select(pod => pod.ToMessage()));
            _session?.Writer.TryWrite(new ServerMessage { Pods = all });
        }
    }

    static async Task SendAsync(ChannelReader<ServerMessage> outgoing, IServerStreamWriter<ServerMessage> stream, CancellationToken cancel)
    {
        try
        {
            await foreach (var message in outgoing.ReadAllAsync(cancel))
                await stream.WriteAsync(message, cancel);
        }
        catch (Exception e) when (e is OperationCanceledException or InvalidOperationException)
        {
            // The agent has gone: that is what some tests are about.
        }
    }

    /// <summary>The server goes, and does not come back.</summary>
    public Task StopAnsweringAsync() => _app.StopAsync();

    static string Text(PodStatus? status) => status is null ? "none" : System.Text.Encoding.UTF8.GetString(ModelJson.Encode(status));

    public async ValueTask DisposeAsync()
    {
        _session?.Writer.TryComplete();
        using CancellationTokenSource limit = new(TimeSpan.FromSeconds(2));
        await _app.StopAsync(limit.Token);
        await _app.DisposeAsync();
    }
}

/// <summary>A stream the agent opened to answer a call.</summary>
sealed class ServedCall(IAsyncStreamReader<Frame> incoming, IServerStreamWriter<Frame> outgoing)
{
    readonly TaskCompletionSource _done = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task Done => _done.Task;

    public IServerStreamWriter<Frame> Outgoing => outgoing;

    /// <summary>Hangs up.</summary>
    public void End() => _done.TrySetResult();

    /// <summary>Everything until the agent finishes; its error is the second part.</summary>
    public async Task<(string Text, string Error)> ReadAllAsync()
    {
        using MemoryStream text = new();
        var error = "the stream broke off";
        while (await incoming.MoveNext(CancellationToken.None))
        {
            if (incoming.Current.Finish is { } finish)
            {
                error = finish.Error;
                break;
            }

            text.Write(incoming.Current.Data.Span);
        }

        End();
        return (System.Text.Encoding.UTF8.GetString(text.ToArray()), error);
    }

    /// <summary>The next piece; null at the end.</summary>
    public async Task<string?> ReadAsync() =>
        await incoming.MoveNext(CancellationToken.None) && incoming.Current.PartCase == Frame.PartOneofCase.Data ? incoming.Current.Data.ToStringUtf8() : null;

    /// <summary>The next frame; null if the stream ends.</summary>
    public async Task<Frame?> ReadFrameAsync() =>
        await incoming.MoveNext(CancellationToken.None) ? incoming.Current : null;

    /// <summary>The next that a command says; null at the end.</summary>
    public async Task<ExecReply?> ReadExecAsync() =>
        await incoming.MoveNext(CancellationToken.None) && incoming.Current.PartCase == Frame.PartOneofCase.Data ? ExecReply.Parser.ParseFrom(incoming.Current.Data) : null;
}
