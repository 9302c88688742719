using Orchestrator.Contracts;
using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.NodeAgent.Logs;
using Orchestrator.NodeAgent.Pods;
using Orchestrator.Reconcile.Pods;

namespace Orchestrator.NodeAgent.Streams;

/// <summary>
/// Finds the log that a request means: which container of the pod, and which of its instances.
/// </summary>
sealed class ContainerLogs(PodPlaces places, TimeProvider time)
{
    /// <exception cref="ArgumentException">The pod has no such container, or the request doesn't say which.</exception>
    /// <exception cref="FileNotFoundException">That instance has no log.</exception>
    public IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(PodRunner runner, LogsRequest request, CancellationToken cancel)
    {
        var container = AskedContainer.Of(runner.Pod, request.Container);
        if (LogPolicy.Of(runner.Pod, container) == LogKeeping.None)
            throw new FileNotFoundException($"pod {runner.Pod.Name} stores no logs, because of its annotation {LogPolicy.Annotation}");
        var facts = runner.Facts.Of(container);
        // While it waits to be started again, the one before is the one that ended last.
        var isBetween = facts.Stage is ContainerStage.Exited or ContainerStage.Gone && AskedContainer.StateOf(runner, container)?.Waiting is not null;
        var instance = facts.Instances - (request.Previous && !isBetween ? 2 : 1);
        if (instance < 0)
        {
            throw new FileNotFoundException(request.Previous
                ? $"container {container} of pod {runner.Pod.Name} has no previous instance"
                : $"container {container} of pod {runner.Pod.Name} has not been started: {AskedContainer.WhyNot(runner, container)}");
        }

        return new LogReader(places.LogOf(runner.Uid, container, instance), time).ReadAsync(QueryOf(request), () => HasEnded(runner, container, instance), cancel);
    }

    public LogQuery QueryOf(LogsRequest request) => new(request.HasTailLines ? request.TailLines : null,
        request.HasSinceUnixSeconds ? DateTimeOffset.FromUnixTimeSeconds(request.SinceUnixSeconds) : request.HasSinceSeconds ? time.GetUtcNow().AddSeconds(-request.SinceSeconds) : null, request.Timestamps, request.Follow, request.Nanoseconds);

    static bool HasEnded(PodRunner runner, string container, int instance)
    {
        var facts = runner.Facts.Of(container);
        return facts.Instances - 1 != instance || facts.Stage is ContainerStage.Exited or ContainerStage.Gone;
    }
}
