using Microsoft.Extensions.Logging;
using Orchestrator.Model.Outcomes;
using Orchestrator.Model.Pods;
using Orchestrator.Reconcile.Pods;

namespace Orchestrator.NodeAgent.Logs;

/// <summary>Gives logs the kubelet's names, by relative links into the <see cref="LogMount"/>. No pod waits for it.</summary>
sealed partial class LogLinks(NodeAgentOptions options, TimeProvider time, ILogger log)
{
    /// <summary>NAME_MAX.</summary>
    const int MaxNameLength = 255;

    /// <summary>How often links that others have deleted are restored.</summary>
    const int ChecksPerResync = 10;

    static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    readonly LogMount? _mount = options.PodLogDirectory is { } root ? new(options, root) : null;
    string? _lastProblem;

    /// <summary>Before any pod starts: a container does not see mounts that are made later.</summary>
    public void Mount() =>
        Attempt(() =>
        {
            _mount?.Ensure();
            LogMount.RemoveAll(options, except: _mount);
        });

    public async Task RunAsync(Func<IEnumerable<(Pod Pod, PodFacts Facts)>> pods, CancellationToken cancel)
    {
        HashSet<ContainerLog> linked = [];
        using PeriodicTimer timer = new(CheckInterval, time);
        for (var check = 0L; _mount is not null; check++)
        {
            var wanted = pods().SelectMany(each => LogsOf(each.Pod, each.Facts)).ToHashSet();
            if (check % ChecksPerResync == 0 || !wanted.SetEquals(linked))
                Attempt(() => Sync(_mount, wanted));
            linked = wanted;
            await timer.WaitForNextTickAsync(cancel);
        }

        await Task.Delay(Timeout.InfiniteTimeSpan, time, cancel);
    }

    // The node keeps the logs of a container's last two instances.
    static IEnumerable<ContainerLog> LogsOf(Pod pod, PodFacts facts) =>
        from container in facts.Containers
        where pod.IsArchived(container.Key)
        from instance in Enumerable.Range(container.Value.Instances - 2, 2)
        where instance >= 0 && !facts.IsRemoved
        select new ContainerLog(pod.Namespace, pod.Name, $"{pod.Metadata.Uid}", container.Key, instance);

    void Sync(LogMount mount, HashSet<ContainerLog> logs)
    {
        mount.Ensure();
        var (present, wanted) = (mount.Links().ToHashSet(), new HashSet<string>());
        foreach (var (space, pod, uid, container, instance) in logs)
        {
            var file = $"{uid}/{container}/{instance}.log";
            if (!File.Exists(Path.Combine(options.LogDirectory, file)))
                continue;
            var id = ContainerId.HexOf(uid, container, instance);
            Link(mount.Pods, FileName($"{space}_", pod, $"_{uid}"), $"{mount.Name}/{uid}", uid);
            Link(
                mount.Containers,
                FileName("", pod, $"_{space}_{container}-{id}.log"),
                $"../pods/{mount.Name}/{file}",
                $"{uid}/{container}"
            );
        }

        foreach (var stale in present.Except(wanted))
            File.Delete(stale);

        void Link(string directory, string name, string target, string exposed)
        {
            var path = Path.Combine(directory, name);
            if (!wanted.Add(path) || present.Contains(path))
                return;
            Attempt(() =>
            {
                File.SetUnixFileMode(Path.Combine(options.LogDirectory, exposed), LogMount.DirectoryMode);
                File.Delete(path); // a link of this pod from before the data directory was moved
                File.CreateSymbolicLink(path, target);
            });
        }
    }

    /// <summary>Only the pod's name is cut, so that the result stays unique and can be parsed.</summary>
    static string FileName(string before, string pod, string after) =>
        before + pod[..Math.Clamp(MaxNameLength - before.Length - after.Length, 0, pod.Length)] + after;

    // A read-only or full /var/log must not make the node unhealthy.
    void Attempt(Action action)
    {
        try
        {
            action();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            if (failure.Message != _lastProblem)
                LogFailed(log, failure.Message);
            _lastProblem = failure.Message;
            options
                .Outcomes.For(DependencyChecks.LogLinks, retention: 2 * ChecksPerResync * CheckInterval)
                .Failed(failure.Message);
        }
    }

    sealed record ContainerLog(string Namespace, string Pod, string Uid, string Container, int Instance);

    [LoggerMessage(7752, LogLevel.Warning, "failed to update --pod-log-dir for log shippers; will retry: {Problem}")]
    private static partial void LogFailed(ILogger log, string problem);
}
