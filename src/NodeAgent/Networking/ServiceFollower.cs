using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.Contracts;
using Orchestrator.Model.Services;
using Orchestrator.NodeAgent.Journal;
using Orchestrator.NodeAgent.Networking.Names;
using Orchestrator.NodeAgent.Networking.Policies;
using Orchestrator.NodeAgent.Networking.Services;
using Orchestrator.NodeAgent.Supervision;

namespace Orchestrator.NodeAgent.Networking;

/// <summary>
/// Follows the services and policies as the control plane tells of them, makes the node's packet filter follow, and acknowledges what it is. While no server is there, and
/// after a restart, the last that was told stays in force.
/// </summary>
sealed partial class ServiceFollower(string node, ServiceMaps maps, PolicyFilter policies, DnsRecordsWriter records, PodJournal journal, TimeProvider time, ILogger log) : IDisposable
{
    static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>Between two writes to the disk, at least: what is written is all of it, and only for the next start.</summary>
    static readonly TimeSpan KeepEvery = TimeSpan.FromSeconds(2);

    /// <summary>Many services take long to write, and are written the more seldom: at most this part of the time goes into it.</summary>
    const double MostOfTheTime = 0.05;

    /// <summary>How long a new container waits for Services that are on their way, and how often it checks.</summary>
    static readonly TimeSpan ServiceTimeout = TimeSpan.FromSeconds(2), ServicePoll = TimeSpan.FromMilliseconds(10);

    long _revision, _expected;
    NetworkObjects _objects = NetworkObjects.Empty, _inForce = NetworkObjects.Empty;
    readonly SemaphoreSlim _turn = new(1);
    volatile bool _told;

    /// <summary>The services as they are known now.</summary>
    public NetworkObjects Objects => Volatile.Read(ref _objects);

    /// <summary>As the packet filter has them: at most a moment older.</summary>
    public NetworkObjects InForce => Volatile.Read(ref _inForce);

    /// <summary>The same as <see cref="Objects"/>; null while nobody has ever told any.</summary>
    public NetworkObjects? Told => _told ? Objects : null;

    /// <summary>Of <see cref="Objects"/> and <see cref="InForce"/>.</summary>
    public ChangeSignal Changes { get; } = new();

    /// <summary>Takes up what is on disk.</summary>
    public async Task RestoreAsync(CancellationToken cancel)
    {
        try
        {
            HashSet<ServiceName> touched = [];
            var objects = journal.LoadServices().Aggregate(NetworkObjects.Empty, (known, each) => known.With(each, touched));
            Publish(ref _objects, objects);
            _told = journal.HasServices;
            await ProgramAsync(touched, cancel);
            Publish(ref _inForce, objects);
        }
        catch (Exception e) when (e is IOException or System.Text.Json.JsonException or TimeoutException)
        {
            LogTrouble(log, e.Message);
        }
    }

    /// <summary>Follows one server until the session with it ends.</summary>
    public async Task FollowAsync(Nodes.NodesClient client, CancellationToken cancel)
    {
        while (!cancel.IsCancellationRequested)
        {
            try
            {
                using var call = client.Network(cancellationToken: cancel);
                await call.RequestStream.WriteAsync(new NetworkApplied { Node = node }, cancel);
                await FollowAsync(call, cancel);
            }
            catch (Exception e) when (e is RpcException or IOException or System.Text.Json.JsonException or TimeoutException or OperationCanceledException)
            {
                if (cancel.IsCancellationRequested) return;
                if (e is RpcException) LogBrokenOff(log, e.Reason()); // as at every stop of a server: nothing is wrong with this node
                else LogTrouble(log, e.Reason());
            }

            await Task.Delay(Pause, time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    async Task FollowAsync(AsyncDuplexStreamingCall<NetworkApplied, NetworkChange> call, CancellationToken cancel)
    {
        HashSet<ServiceName> touched = [];
        var next = Objects;
        var reading = call.ResponseStream.MoveNext(cancel);
        while (await reading)
        {
            var change = call.ResponseStream.Current;
            reading = call.ResponseStream.MoveNext(cancel);
            if (change.Whole)
            {
                touched.UnionWith(Objects.All.Keys);
                next = NetworkObjects.Empty;
            }

            foreach (var put in change.Put) next = next.With(put.ToResource(), touched);
            foreach (var gone in change.Removed) next = next.Without(gone.Kind, gone.Namespace, gone.Name, touched);
            // The rest of it is coming; or more is here already, and the packet filter takes all of it at once.
            if (change.Revision == 0 || reading is { IsCompletedSuccessfully: true, Result: true }) continue;
            Publish(ref _objects, next);
            Volatile.Write(ref _revision, change.Revision);
            _told = true;
            await ProgramAsync(touched, cancel, change.Revision);
            Publish(ref _inForce, next);
            touched.Clear();
            await call.RequestStream.WriteAsync(new NetworkApplied { Node = node, Revision = change.Revision }, cancel);
        }
    }

    void Publish(ref NetworkObjects target, NetworkObjects value)
    {
        Volatile.Write(ref target, value);
        Changes.Notify();
    }

    /// <summary>Pods that begin from now on wait for the policies of this revision.</summary>
    public void ExpectPolicies(long revision) => policies.Expect(revision);

    /// <summary>Containers that are created from now on wait for the Services of this revision.</summary>
    public void ExpectServices(long revision) =>
        Volatile.Write(ref _expected, Math.Max(revision, Volatile.Read(ref _expected)));

    /// <summary>
    /// The Services of a namespace; the last known ones if no server sends the expected ones in time.
    /// </summary>
    public async Task<IReadOnlyList<Service>> ServicesInAsync(string @namespace, CancellationToken cancel)
    {
        var (begun, expected) = (time.GetTimestamp(), Volatile.Read(ref _expected));
        while (Volatile.Read(ref _revision) < expected && time.GetElapsedTime(begun) < ServiceTimeout)
            await Task.Delay(ServicePoll, time, cancel);
        return
        [
            .. Objects
                .All.Where(each => each.Key.Namespace == @namespace)
                .Select(each => each.Value.Service)
                .OfType<Service>(),
        ];
    }

    /// <summary>Makes the maps follow what the cluster's network is by now.</summary>
    /// <exception cref="IOException">The kernel refuses it; the next change makes them anew.</exception>
    public Task NetworkChangedAsync(CancellationToken cancel) => ProgramAsync([], cancel);

    /// <summary>Makes the maps anew where another program has taken them away.</summary>
    /// <exception cref="IOException">The kernel refuses it.</exception>
    public async Task MendAsync(CancellationToken cancel)
    {
        await _turn.WaitAsync(cancel);
        try
        {
            records.Publish(Told, fromServer: false);
            await maps.MendAsync(Objects, cancel);
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <param name="revision">That a server has told of just now.</param>
    async Task ProgramAsync(IReadOnlyCollection<ServiceName> touched, CancellationToken cancel, long? revision = null)
    {
        await _turn.WaitAsync(cancel);
        try
        {
            var objects = Objects; // the newest, whoever waited for the turn longer
            records.Publish(Told, fromServer: revision is not null);
            var limits = policies.SetAsync(objects.Policies.Values, revision, cancel);
            await limits.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await maps.SetAsync(objects, touched, cancel);
            await limits; // refused, they cost no service its pods, but this is not in force
        }
        finally
        {
            _turn.Release();
        }
    }

    public void Dispose() => _turn.Dispose();

    /// <summary>Writes the services to the disk as they change.</summary>
    public async Task KeepAsync(CancellationToken cancel)
    {
        var (kept, pause) = (Objects, KeepEvery);
        while (!cancel.IsCancellationRequested)
        {
            await Task.Delay(pause, time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Changes.UntilAsync(() => !ReferenceEquals(Objects, kept), cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var now = Objects;
            if (ReferenceEquals(now, kept)) continue;
            try
            {
                var began = time.GetTimestamp();
                journal.SaveServices(now.Resources);
                kept = now;
                pause = TimeSpan.FromTicks(Math.Max(KeepEvery.Ticks, (long)(time.GetElapsedTime(began).Ticks / MostOfTheTime)));
            }
            catch (IOException e)
            {
                LogTrouble(log, e.Message);
            }
        }
    }

    [LoggerMessage(141, LogLevel.Error, "failed to sync services; will retry: {Problem}")]
    private static partial void LogTrouble(ILogger log, string problem);

    [LoggerMessage(142, LogLevel.Warning, "the service watch disconnected; keeping the last rules: {Why}")]
    private static partial void LogBrokenOff(ILogger log, string why);
}
