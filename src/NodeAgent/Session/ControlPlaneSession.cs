using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Contents;
using Orchestrator.NodeAgent.Devices;
using Orchestrator.NodeAgent.Journal;
using Orchestrator.NodeAgent.Metrics;
using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeAgent.Pods;
using Orchestrator.NodeAgent.Pressure;
using Orchestrator.NodeAgent.Supervision;
using Orchestrator.NodeAgent.Uplink;

namespace Orchestrator.NodeAgent.Session;

/// <summary>
/// The agent's line to the control plane: one session at a time, with any server, begun again for ever. Pods run
/// whether it stands or not.
/// </summary>
sealed partial class ControlPlaneSession(
    NodeAgentOptions options, AgentPods pods, ContentStore contents, AgentNetwork network, ReportBox reports, CallServer calls, ServiceFollower services,
    Withdrawals withdrawals, Meter meter, PressureWatch pressure, NodeLease lease, PodFences fences,
    Func<StorageReport?> storage, Func<string> volumes, PeerProbe peerProbe, DeviceInventory devices, LoopSupervisor supervisor, TimeProvider time, ILogger log)
{
    const int BeatsPerMetrics = 5, BeatsPerInventory = 10;
    /// <summary>The rest after a report, for each pod in it and at most: a change after quiet is told at once, those of a burst together.</summary>
    static readonly TimeSpan RestPerPod = TimeSpan.FromMilliseconds(25), LongestRest = TimeSpan.FromMilliseconds(200);
    // Logs and images travel on streams of their own in small frames; this bounds the list of all pods.
    const int MessageBytes = 64 * 1024 * 1024;

    readonly SessionPatience _patience = new();
    readonly ServerChoice _choice = new(time);
    readonly WatermarkFile _watermark = new(Path.Combine(options.DataDirectory, "watermark"), log);
    bool _welcomed, _addressLost;

    /// <summary>The last heartbeat of this session that announced no shutdown.</summary>
    long _beforeShutdown;

    /// <summary>Reads every container's cgroup, for which no heartbeat waits.</summary>
    Task<NodeMetrics?>? _measuring;

    /// <summary>Carries out what was told. Disks and the kernel may take their time for it, and the lease must be renewed meanwhile, also by the sessions after this one.</summary>
    Task _carryingOut = Task.CompletedTask;

    /// <summary>Null between sessions.</summary>
    public Nodes.NodesClient? Client { get; private set; }

    public async Task RunAsync(CancellationToken cancel)
    {
        for (var turn = 0; !cancel.IsCancellationRequested; turn++)
        {
            Uri[] servers = [.. options.Servers.Union(_welcomed ? [] : options.JoinAddresses)]; // they come and go
            var server = _choice.Next(servers);
            try
            {
                while (true) await OneAsync(server, turn / servers.Length, cancel); // it returns only to register another fence promise, or a lost address
            }
            catch (OperationCanceledException) when (cancel.IsCancellationRequested)
            {
                return;
            }
            catch (Exception e) when (e is OperationCanceledException or RpcException { StatusCode: StatusCode.Cancelled } or WelcomeTimeoutException)
            {
                LogSessionEnded(log, server, cancel.IsCancellationRequested ? "this agent is stopping" : "the server did not respond in time");
                _choice.Failed(server, wasBusy: e is WelcomeTimeoutException);
                _patience.RanOut();
            }
            catch (Exception e)
            {
                _choice.Failed(server, wasBusy: false);
                LogSessionEnded(log, server, e.Reason());
                if (e is RpcException { StatusCode: StatusCode.AlreadyExists }) pods.Rejected();
            }

            await Task.Delay(_patience.NextPause(Random.Shared.NextDouble()), time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    async Task OneAsync(Uri server, int round, CancellationToken cancel)
    {
        using var connection = Open(server, round);
        using SilenceTimer silence = new(TimeProvider.System);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancel, silence.Expired);
        using var call = connection.Client.Session(cancellationToken: ending.Token);
        silence.Restart(_patience.Silence);
        var promise = fences.BeginSession();
        var node = MachineFacts.Describe(options, promise).ToMessage();
        // A server of release 0.4 still asks for most of these.
        Hello hello = new() { Node = node, TakesChanges = true, Starts = !_welcomed, KnowsRuntimeClasses = true, IgnoresRepeatedCalls = true };
        hello.KnowsExternalVolumes = true;
        hello.KnowsIsolation = true;
        hello.KnowsEncryption = options.CniConfigurations is null;
        hello.Volumes = volumes();
        hello.Watermark = _watermark.Latest;
        hello.AddressLost = _addressLost = MachineFacts.HasLostAddress(options);
        await call.RequestStream.WriteAsync(new AgentMessage { Hello = hello }, ending.Token);
        var welcome = await WelcomeAsync(call.ResponseStream, silence, ending.Token);
        _welcomed = true;
        _patience.Heard(call.ResponseStream.Current);
        LogWelcome(log, welcome.Server, welcome.SessionEpoch);
        lease.Begin();
        _beforeShutdown = 0;
        fences.Registered(promise);
        // The new session's server knows nothing of what was told to another that may not have passed it on.
        foreach (var runner in pods.All())
            pods.TellAgain(runner);

        withdrawals.Use(Client = connection.Client);
        var following = supervisor.RunAsync("service watch", token => services.FollowAsync(connection.Client, token), ending.Token);
        var sending = SendAsync(call.RequestStream, ending.Token);
        try
        {
            await ReceiveAsync(call.ResponseStream, question => calls.Begin(connection, question, cancel), TimeSpan.FromSeconds(welcome.LeaseSeconds), silence, ending.Token, cancel);
        }
        finally
        {
            await ending.CancelAsync();
            withdrawals.Use(Client = null);
            await Task.WhenAll(sending, following, cancel.IsCancellationRequested ? _watermark.Saved : Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    static async Task<Welcome> WelcomeAsync(IAsyncStreamReader<ServerMessage> stream, SilenceTimer silence, CancellationToken cancel)
    {
        try
        {
            return await stream.MoveNext(cancel) && stream.Current.Welcome is { } welcome ? welcome : throw new IOException("the server did not accept this node");
        }
        catch (Exception e) when (e is OperationCanceledException or RpcException { StatusCode: StatusCode.Cancelled } && silence.Expired.IsCancellationRequested)
        {
            throw new WelcomeTimeoutException();
        }
    }

    async Task SendAsync(IClientStreamWriter<AgentMessage> stream, CancellationToken cancel)
    {
        using PeriodicTimer beats = new(SessionPatience.BeatEvery, time);
        var beat = Task.CompletedTask; // the fences have stood since the last session
        long sent = 0;
        var inventory = "";
        var next = NextAsync(sent, RestPerPod, cancel);
        for (long sequence = 1; ;)
        {
            await Task.WhenAny(beat, next, _measuring ?? beat);
            cancel.ThrowIfCancellationRequested();
            if (_measuring is { IsCompleted: true } measured)
            {
                _measuring = null;
                if (measured.Exception is { } failure) supervisor.Report("metrics", failure.GetBaseException());
                else if (await measured is { } metrics) await stream.WriteAsync(new AgentMessage { Metrics = metrics }, cancel);
            }

            if (next.IsCompleted)
            {
                var (news, upTo) = reports.Since(sent);
                Report report = new() { Sequence = upTo };
                report.Pods.AddRange(news);
                await stream.WriteAsync(new AgentMessage { Report = report }, cancel);
                sent = upTo;
                next = NextAsync(sent, RestPerPod * news.Count, cancel);
            }

            if (beat.IsCompleted)
            {
                await beat;
                lease.Sending(sequence);
                Beat told = new() { Sequence = sequence, UnixMilliseconds = time.GetUtcNow().ToUnixTimeMilliseconds() };
                told.Pressures.AddRange(pressure.Told);
                told.RelievedOf.AddRange(pressure.RelievedOf);
                told.DiskSummary = pressure.DiskSummary;
                told.Storage = storage();
                if (inventory != volumes() || sequence % BeatsPerInventory == 0) told.Volumes = inventory = volumes();
                told.Unreachable.AddRange(peerProbe.Unreachable);
                told.WireGuard = network.Node.Mesh?.Report;
                told.Devices.AddRange(devices.Report());
                told.FailedLoops.AddRange(supervisor.Failures);
                told.ShuttingDown = pods.IsShuttingDown;
                if (!told.ShuttingDown) _beforeShutdown = sequence;
                await stream.WriteAsync(new AgentMessage { Beat = told }, cancel);
                if (sequence % BeatsPerMetrics == 1) _measuring ??= Task.Run(() => meter.Take(pods.All()), CancellationToken.None);
                sequence++;
                beat = beats.WaitForNextTickAsync(cancel).AsTask();
            }
        }
    }

    async Task NextAsync(long sent, TimeSpan earned, CancellationToken cancel)
    {
        var rest = Task.Delay(earned < LongestRest ? earned : LongestRest, time, cancel);
        await reports.NextAsync(sent, cancel);
        await rest;
    }

    async Task ReceiveAsync(IAsyncStreamReader<ServerMessage> stream, Action<Call> answer, TimeSpan leaseLength, SilenceTimer silence, CancellationToken session, CancellationToken agent)
    {
        _carryingOut = AfterAsync(_carryingOut);
        while (true)
        {
            silence.Restart(_patience.Silence);
            if (!await stream.MoveNext(session))
                throw new IOException("the server ended the session");
            if (_carryingOut.IsFaulted) await _carryingOut;
            var message = stream.Current;
            _patience.Heard(message);
            switch (message.MessageCase)
            {
                case ServerMessage.MessageOneofCase.Reported:
                    reports.Acknowledged(message.Reported.Sequence);
                    break;
                case ServerMessage.MessageOneofCase.Watermark:
                    _watermark.Set(message.Watermark);
                    break;
                case ServerMessage.MessageOneofCase.Call:
                    answer(message.Call);
                    break;
                case ServerMessage.MessageOneofCase.Beat:
                    lease.Renewed(message.Beat.Sequence, leaseLength, TimeSpan.FromSeconds(message.Beat.FenceDelaySeconds));
                    fences.LeaseRenewed(agent);
                    options.Outcomes.RequestedRound = message.Beat.TestRound;
                    if (message.Beat.Sequence > _beforeShutdown) pods.ShutdownHeartbeats++;
                    if (!fences.IsPromiseCurrent || _addressLost != MachineFacts.HasLostAddress(options)) return;
                    break;
                case ServerMessage.MessageOneofCase.Pods:
                    var told = message.Pods;
                    IReadOnlyList<Pod> wanted = [.. told.Pods_.Select(pod => pod.ToResource<Pod>())];
                    pods.Leave(told.ChangesOnly ? null : wanted, told.Removed);
                    Then(() =>
                    {
                        services.ExpectPolicies(told.Policies);
                        services.ExpectServices(told.Services);
                        if (told.ChangesOnly) pods.Change(wanted, told.Removed);
                        else pods.Want(wanted);
                        return Task.CompletedTask;
                    });
                    break;
                case ServerMessage.MessageOneofCase.Contents:
                    Then(() =>
                    {
                        SetContents([.. message.Contents.Contents_.Select(content => content.ToResource())]);
                        return Task.CompletedTask;
                    });
                    break;
                case ServerMessage.MessageOneofCase.Peers:
                    fences.SetNodeCount(message.Peers.Nodes.Count(node => !node.NetworkOnly));
                    Then(() =>
                    {
                        NoteServers(message.Peers.Servers);
                        return SetNetworkAsync(message.Peers, session);
                    });
                    break;
            }
        }

        // Whatever came of the session before.
        static async Task AfterAsync(Task before) => await before.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        void Then(Func<Task> what) => _carryingOut = CarryOutAsync(_carryingOut, what, session);
    }

    /// <summary>One after the other: pods count on the contents and the network that were told before them.</summary>
    static async Task CarryOutAsync(Task before, Func<Task> what, CancellationToken session)
    {
        await before.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        if (!session.IsCancellationRequested) await what(); // else the next server tells everything anew
    }

    void NoteServers(IReadOnlyCollection<string> servers)
    {
        try
        {
            options.ServersHeard?.Invoke(servers);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            LogServers(log, e.Message); // a full disk ends no session
        }
    }

    void SetContents(IReadOnlyList<Resource> told)
    {
        try
        {
            contents.Set(told);
        }
        catch (IOException e)
        {
            LogContents(log, e.Message);
        }

        pods.ContentChanged();
    }

    async Task SetNetworkAsync(Peers peers, CancellationToken cancel)
    {
        try
        {
            foreach (var problem in await network.SetAsync(peers.ToEntry(options), cancel))
                LogRoute(log, problem);
            await services.NetworkChangedAsync(cancel);
        }
        catch (IOException e)
        {
            // Told again with the next change of nodes or the next session; pods say meanwhile what they lack.
            LogNetwork(log, e.Message);
        }

        options.NetworkReceived?.Invoke(); // also after a failure, which the resync repairs without coming here
    }

    ServerConnection Open(Uri server, int round)
    {
        // A call outlives the session that it came with, and only its connection's pings tell that the server is gone.
        var timing = _patience.Timing;
        var handler = GrpcHandler.Create(timing?.NodeConnect ?? ClusterTiming.FirstConnect(round), (timing ?? ClusterTiming.Default).StreamPing);
        options.ConfigureConnections?.Invoke(handler);
        return new ServerConnection(GrpcChannel.ForAddress(server, new GrpcChannelOptions { HttpHandler = handler, DisposeHttpClient = true, MaxReceiveMessageSize = MessageBytes }));
    }

    /// <summary>The server took the hello, and is probably waiting for a leader.</summary>
    sealed class WelcomeTimeoutException : TimeoutException;

    [LoggerMessage(130, LogLevel.Information, "session {Epoch} with server {Server}")]
    private static partial void LogWelcome(ILogger log, string server, long epoch);

    [LoggerMessage(131, LogLevel.Warning, "session with {Server} ended: {Why}")]
    private static partial void LogSessionEnded(ILogger log, Uri server, string why);

    [LoggerMessage(132, LogLevel.Error, "failed to set a route: {Problem}")]
    private static partial void LogRoute(ILogger log, string problem);

    [LoggerMessage(134, LogLevel.Error, "failed to cache ConfigMaps and Secrets on disk: {Problem}")]
    private static partial void LogContents(ILogger log, string problem);

    [LoggerMessage(135, LogLevel.Error, "failed to persist the list of servers: {Problem}")]
    private static partial void LogServers(ILogger log, string problem);

    [LoggerMessage(133, LogLevel.Error, "failed to configure the pod network: {Problem}")]
    private static partial void LogNetwork(ILogger log, string problem);
}
