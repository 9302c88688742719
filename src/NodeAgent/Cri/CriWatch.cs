using Microsoft.Extensions.Logging;
using Orchestrator.NodeAgent.Cri.Protocol;
using Orchestrator.NodeAgent.Plugins;
using Orchestrator.NodeAgent.Runtimes;
using Orchestrator.Reconcile.Pods;

namespace Orchestrator.NodeAgent.Cri;

/// <summary>Compares a pod with each listing. Nothing is concluded while containerd does not respond.</summary>
sealed partial class CriWatch(IWatchedPod pod, CriClient client, Relister relister, CriSandboxes sandboxes, ILogger log)
    : IPodWatch
{
    readonly SemaphoreSlim _turn = new(1, 1);

    public async Task RunAsync(CancellationToken cancel)
    {
        while (true)
        {
            var (wasSetUp, living) = (pod.Facts.IsSetUp, pod.Living());
            var listing = await relister.NextAsync(cancel);
            try
            {
                foreach (var (name, instance, id) in pod.Living())
                {
                    if (listing.Find(id) is { } seen)
                        await ReportAsync(name, instance, seen, cancel);
                    else if (living.Contains((name, instance, id)) && listing.ReadySandboxes.Contains(pod.Uid))
                        pod.ContainerLost(name, instance, "it was removed from containerd");
                }

                if (
                    wasSetUp
                    && !listing.ReadySandboxes.Contains(pod.Uid)
                    && await InTurnAsync(() => RemoveDeadSandboxAsync(cancel), cancel)
                )
                    pod.SandboxLost("its sandbox died");
            }
            catch (PluginException e)
            {
                LogFailed(log, pod.Pod.Namespace, pod.Pod.Name, e.Message);
            }
        }
    }

    public void Resync()
    {
        // Every listing is one.
    }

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

    static DateTimeOffset TimeOf(long nanoseconds) =>
        DateTimeOffset.UnixEpoch.AddTicks(nanoseconds / TimeSpan.NanosecondsPerTick);

    async Task ReportAsync(string name, int instance, CriContainer seen, CancellationToken cancel)
    {
        if (
            seen.State == CriState.Created
            || (seen.State == CriState.Running && pod.Facts.Of(name).Stage == ContainerStage.Running)
        )
            return;
        // containerd never recovers from this state, and the container must not run beside its replacement.
        if (seen.State == CriState.Unknown)
            await client.CallAsync(client.Runtime.StopContainerAsync, new ById { Id = seen.Id }, cancel);
        var status = await client.StatusAsync(seen.Id, cancel);
        if (status.State == CriState.Running)
            pod.Happened(new PodEvent.Started(name, instance, TimeOf(status.StartedAt)));
        if (status.State != CriState.Exited)
            return;
        ContainerExit exit = new(
            status.ExitCode,
            Signal: null,
            status.Reason == "OOMKilled",
            status.StartedAt > 0 ? TimeOf(status.StartedAt) : null,
            TimeOf(status.FinishedAt)
        )
        {
            Message = status.Message.Length > 0 ? status.Message : null,
        };
        await pod.ExitedAsync(name, instance, exit, cancel);
    }

    /// <summary>False if the pod was torn down or got a new one since the listing.</summary>
    async Task<bool> RemoveDeadSandboxAsync(CancellationToken cancel)
    {
        if (!sandboxes.Has(pod.Uid) || await sandboxes.FindReadyAsync(pod.Uid, cancel) is not null)
            return false;
        await sandboxes.RemoveAsync(pod.Uid, cancel);
        return true;
    }

    [LoggerMessage(7700, LogLevel.Warning, "pod {Namespace}/{Pod}: failed to sync with containerd; will retry: {Why}")]
    private static partial void LogFailed(ILogger log, string @namespace, string pod, string why);
}
