using System.Text.Json;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.NodeAgent.Runtimes;
using Orchestrator.NodeAgent.Supervision;
using Orchestrator.Reconcile.Pods;

namespace Orchestrator.NodeAgent.Orun;

/// <summary>
/// Watches the shim of one pod and tells its runner what the containers do. After an agent's restart this is how
/// running containers are found again, and how ends that nobody saw are learned.
/// </summary>
sealed partial class ShimWatch(IWatchedPod runner, OciRuntime runtime, PodPlaces places, TimeProvider time, ILogger log) : IPodWatch
{
    static readonly TimeSpan Again = TimeSpan.FromMilliseconds(500);

    readonly SemaphoreSlim _turn = new(1, 1);
    readonly Channel<bool> _doubts = Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    /// <summary>Taking the pod down, which ends its shim first, and starting a dead shim again take turns: else the new one would outlive its pod for good.</summary>
    public async Task<T> InTurnAsync<T>(Func<Task<T>> work, CancellationToken cancel)
    {
        await _turn.WaitAsync(cancel);
        try
        {
            return await work();
        }
        finally
        {
            _turn.Release();
        }
    }

    public void Dispose() => _turn.Dispose();

    /// <summary>Has told again what has ended. An end that came before the word that its container was made meant nothing to the runner then.</summary>
    public void Resync() => _doubts.Writer.TryWrite(true);

    public Task RunAsync(CancellationToken cancel) => LoopGroup.RunAsync([FollowAsync, SettleDoubtsAsync], cancel);

    async Task SettleDoubtsAsync(CancellationToken cancel)
    {
        try
        {
            await foreach (var _ in _doubts.Reader.ReadAllAsync(cancel))
            {
                var living = runner.Living();
                foreach (var seen in await new ShimClient(places.RunOf(runner.Uid)).TryListAsync(cancel) ?? [])
                    if (seen.Status == ShimContainer.Stopped && living.Exists(one => one.Id == seen.Id)) await TellAsync(seen, cancel);
            }
        }
        catch (OperationCanceledException)
        {
        }
    }

    async Task FollowAsync(CancellationToken cancel)
    {
        try
        {
            await runner.SetUp.WaitAsync(cancel);
            while (!cancel.IsCancellationRequested)
            {
                if (runner.Facts.IsSetUp)
                    await WatchAsync(cancel);
                await Task.Delay(Again, time, cancel);
            }
        }
        catch (OperationCanceledException)
        {
        }
    }

    async Task WatchAsync(CancellationToken cancel)
    {
        try
        {
            // Known before the shim is asked: what it does not list then is really gone.
            var known = runner.Living();
            var shim = new ShimClient(places.RunOf(runner.Uid));
            // Mostly it serves: asking costs far less than the program that looks for itself.
            if (!await shim.IsServingAsync(cancel) && !await InTurnAsync(() => ReviveAsync(cancel), cancel))
                return;
            var first = true;
            await foreach (var seen in shim.WatchAsync(cancel))
            {
                foreach (var container in seen)
                    await TellAsync(container, cancel);
                if (first)
                    await LoseAsync(known.Where(one => seen.All(container => container.Id != one.Id)), cancel);
                first = false;
            }
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            if (runner.Facts.IsSetUp && !cancel.IsCancellationRequested)
                LogWatchBroken(log, runner.Pod.Namespace, runner.Pod.Name, e.Message);
        }
    }

    /// <summary>False for a pod that has been taken down meanwhile.</summary>
    async Task<bool> ReviveAsync(CancellationToken cancel)
    {
        var directory = places.RunOf(runner.Uid);
        if (!Directory.Exists(directory)) return false;
        await runtime.EnsureShimAsync(directory, cancel);
        return true;
    }

    async Task TellAsync(ShimContainer seen, CancellationToken cancel)
    {
        if (ContainerId.Parse(runner.Uid, seen.Id) is not { } id)
            return;
        if (seen.Status == ShimContainer.Stopped)
            await runner.ExitedAsync(id.Container, id.Instance, ExitOf(seen), cancel);
        else if (seen.Status == ShimContainer.Running)
            runner.Happened(new PodEvent.Started(id.Container, id.Instance, seen.StartedAt ?? time.GetUtcNow()));
    }

    // The shim does not know it: it was another shim's, which died. Its exit file may still tell; else it must not go on
    // running where nobody watches it.
    async Task LoseAsync(IEnumerable<(string Name, int Instance, string Id)> lost, CancellationToken cancel)
    {
        foreach ((var name, var instance, var id) in lost)
        {
            if (ReadExit(places.ExitFileOf(runner.Uid, id)) is { } exit)
            {
                await runner.ExitedAsync(name, instance, exit, cancel);
                continue;
            }

            await runtime.ForceDeleteAsync(id, cancel);
            runner.ContainerLost(name, instance, "its shim died");
        }
    }

    static ContainerExit? ReadExit(string path)
    {
        try
        {
            return File.Exists(path) && JsonSerializer.Deserialize(File.ReadAllBytes(path), ShimJson.Default.ShimContainer) is { FinishedAt: not null } exit
                ? ExitOf(exit) : null;
        }
        catch (JsonException)
        {
            // Torn by the shim's death: then nobody knows how the container ended.
            return null;
        }
    }

    static ContainerExit ExitOf(ShimContainer seen) =>
        new(seen.ExitCode, seen.Signal > 0 ? seen.Signal : null, seen.OomKilled, seen.StartedAt, seen.FinishedAt ?? DateTimeOffset.UnixEpoch) { IsFenced = seen.Fenced };

    [LoggerMessage(110, LogLevel.Warning, "pod {Namespace}/{Pod}: reconnecting to its shim: {Why}")]
    private static partial void LogWatchBroken(ILogger log, string @namespace, string pod, string why);
}
