using Orchestrator.Cli.Connection;
using Orchestrator.Compose;
using Orchestrator.Compose.Conversion;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;

namespace Orchestrator.Cli.Commands.Compose;

/// <summary>Follows services until they have started or are healthy, and prints each change.</summary>
/// <param name="timeout">For all waits together; null for none.</param>
sealed class ServiceWait(ProjectObjects objects, TimeSpan? timeout)
{
    static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(50),
        LongestPause = TimeSpan.FromMilliseconds(500);

    readonly long _start = TimeProvider.System.GetTimestamp();
    readonly Dictionary<ResourceKey, (ServiceProgress Progress, long Since)> _seen = [];

    /// <summary>The uids of pods that are being replaced, whose state says nothing about the new revision.</summary>
    public HashSet<string?> Replaced { get; } = [];

    /// <exception cref="CliException">A service has failed, or the time is up.</exception>
    public async Task UntilAsync(IReadOnlyList<ConvertedService> services, bool healthy, CancellationToken token)
    {
        var kinds = services.SelectMany(each => each.Workloads).Select(key => key.Kind).Distinct().ToList();
        for (var pause = FirstPause; ; pause = pause * 1.1 < LongestPause ? pause * 1.1 : LongestPause)
        {
            var workloads = (await objects.ListAsync(kinds, token)).ToDictionary(each => each.Key);
            var pods = (await objects.PodsAsync(token)).FindAll(pod => !Replaced.Contains(pod.Metadata.Uid));
            var awaited = pods.Where(pod => pod.Spec.SchedulingGates.Count > 0)
                .SelectMany(pod => Dependencies.Read(pod.Metadata.Annotations, _ => { }))
                .ToHashSet();
            List<string> pending = [];
            foreach (
                var (service, key) in services.SelectMany(each => each.Workloads, (service, key) => (service, key))
            )
            {
                var label = ComposeNames.LabelValue(service.Name);
                var progress = ServiceProgress.Of(
                    service,
                    workloads.GetValueOrDefault(key),
                    pods.Where(pod => ProjectChanges.ServiceOf(pod) == label)
                );
                var lasting = Note(service, key, progress);
                if (progress.IsReady || (progress.IsStarted && !healthy && !awaited.Contains((key.Kind, key.Name))))
                    continue;
                if (lasting >= progress.FailsAfter)
                    throw new CliException(
                        $"service {service.Name}: {progress.Text}; see `orch compose logs {service.Name}` and `orch compose ps`"
                    );
                pending.Add($"{service.Name} ({progress.Text})");
            }

            if (pending.Count == 0)
                return;
            if (TimeProvider.System.GetElapsedTime(_start) >= timeout)
                throw new CliException($"timed out waiting for {string.Join(", ", pending)}");
            await Task.Delay(pause, token);
        }
    }

    /// <returns>For how long it has been on its way to failing.</returns>
    TimeSpan Note(ConvertedService service, ResourceKey key, ServiceProgress progress)
    {
        var (before, since) = _seen.GetValueOrDefault(key);
        if (progress.Text != before?.Text && progress.Text != "starting")
            Console.Error.WriteLine($"{service.Name}: {progress.Text}");
        if (before is null || before.FailsAfter != progress.FailsAfter)
            since = TimeProvider.System.GetTimestamp();
        _seen[key] = (progress, since);
        return TimeProvider.System.GetElapsedTime(since);
    }
}
