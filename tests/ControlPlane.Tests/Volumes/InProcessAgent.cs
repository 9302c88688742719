using System.Threading.Channels;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.ApiServer.Nodes;
using Orchestrator.Contracts;
using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.NodeAgent.Contents;
using Orchestrator.NodeAgent.Journal;
using Orchestrator.NodeAgent.Volumes;
using Orchestrator.NodeAgent.Volumes.Backups;
using Orchestrator.NodeAgent.Volumes.Moves;
using Orchestrator.NodeAgent.Volumes.Replication;
using Orchestrator.Reconcile.Pods;

namespace Orchestrator.ControlPlane.Tests.Volumes;

/// <summary>The agent's real volume code on a real directory, reached without a network.</summary>
sealed class InProcessAgent : IDisposable
{
    readonly VolumeCalls _calls;
    readonly VolumeDiscard _discard;
    readonly List<Task> _serving = [];
    CancellationTokenSource _life = new();

    public InProcessAgent(
        string directory,
        Func<IEnumerable<Pod>> pods,
        string evictionHard,
        long memoryBytes = 8L << 30
    )
    {
        Claims = Path.Combine(directory, "claims");
        VolumeStore store = new(Path.Combine(directory, "volumes"), Claims, evictionHard);
        var journal = Path.Combine(directory, "pods");
        ContentStore contents = new(new PodJournal(journal, PodJournal.ReserveIn(journal), null));
        Guard = new VolumeGuard(Path.Combine(directory, "used"), store, contents, NullLogger.Instance);
        PodFacts facts = new() { AcceptedAt = DateTimeOffset.UnixEpoch };
        ClaimUsers users = new(() => pods().Select(pod => (pod, facts)), TimeProvider.System);
        OciRuntime runtime = new("/bin/false", Path.Combine(directory, "runtime"));
        Directories = store.Directories;
        Replicas = new(store.Directories, Guard.Ledger, users, runtime, TimeProvider.System);
        _calls = new VolumeCalls(
            store.Directories,
            Guard,
            new VolumeTransfer(store.Directories, users, TimeProvider.System),
            new VolumeBackups(
                store.Directories,
                users,
                runtime,
                Path.Combine(directory, "restic"),
                memoryBytes,
                TimeProvider.System
            ),
            Replicas
        );
        _discard = new VolumeDiscard(pods, contents, store, Guard);
    }

    public string Claims { get; }

    public VolumeGuard Guard { get; }

    public VolumeDirectories Directories { get; }

    public ReplicaCalls Replicas { get; }

    public Task Idle
    {
        get
        {
            lock (_serving)
                return Task.WhenAll(_serving);
        }
    }

    /// <summary>Breaks off all its calls. It takes new ones at once.</summary>
    public void Kill() => _ = Interlocked.Exchange(ref _life, new()).CancelAsync();

    public void Dispose()
    {
        _life.Dispose();
        VolumeDirectories.UnmountAll(Claims);
    }

    public Task DiscardAsync(DiscardVolume request) => _discard.ServeAsync(request, CancellationToken.None);

    /// <param name="reach">Called before each frame that it sends or receives.</param>
    public NodeCall Start(VolumeCall call, Action<string> reach)
    {
        var (toNode, fromNode) = (Channel.CreateUnbounded<Frame>(), Channel.CreateUnbounded<Frame>());
        var life = _life.Token;
        lock (_serving)
            _serving.Add(Task.Run(ServeAsync, CancellationToken.None));
        return new NodeCall(toNode.Writer, fromNode.Reader, () => { });

        async Task ServeAsync()
        {
            try
            {
                Reach("starts");
                await _calls.ServeAsync(call, new(data => SendAsync(new Frame { Data = data }), ReceiveAsync()), life);
                await SendAsync(new Frame { Finish = new() });
            }
            catch (Exception failure) when (!life.IsCancellationRequested)
            {
                fromNode.Writer.TryWrite(new Frame { Finish = new() { Error = failure.Message } });
            }
            catch (Exception killed) when (killed is OperationCanceledException or IOException)
            {
                // The stream ends without a finish.
            }
            finally
            {
                fromNode.Writer.TryComplete();
            }
        }

        void Reach(string step)
        {
            reach($"{call.RequestCase} {step}");
            life.ThrowIfCancellationRequested();
        }

        async Task SendAsync(Frame frame)
        {
            Reach($"sends {frame.PartCase}");
            await fromNode.Writer.WriteAsync(frame, life);
        }

        async IAsyncEnumerable<ReadOnlyMemory<byte>> ReceiveAsync(
            [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancel = default
        )
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, life);
            await foreach (var frame in toNode.Reader.ReadAllAsync(either.Token))
            {
                Reach("receives");
                if (frame.Finish is not null)
                    yield break;
                yield return frame.Data.Memory;
            }

            throw new IOException("the other side has gone before it had finished");
        }
    }
}
