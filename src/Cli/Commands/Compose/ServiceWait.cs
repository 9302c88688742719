using Orchestrator.Cli.Connection;
using Orchestrator.Compose;
using Orchestrator.Compose.Conversion;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Cli.Commands.Compose;

/// <summary>Follows services after an apply and prints each change. Restarts those that ask for it on the way.</summary>
/// <param name="before">The workloads and pods from before the apply.</param>
/// <param name="renewed">The workloads that get new pods.</param>
/// <param name="timeout">Null for none.</param>
sealed class ServiceWait(
    ProjectObjects objects,
    IReadOnlyList<ConvertedService> services,
    IReadOnlyList<Resource> before,
    HashSet<ResourceKey> renewed,
    TimeSpan? timeout
)
{
    static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(50),
        LongestPause = TimeSpan.FromMilliseconds(500);

    readonly long _start = TimeProvider.System.GetTimestamp();
    readonly HashSet<string?> _earlierPods = [.. before.OfType<Pod>().Select(pod => pod.Metadata.Uid)];
    readonly Dictionary<ResourceKey, (ServiceProgress Progress, long Since)> _seen = [];

    /// <param name="healthy">Whether it is not enough that they have started.</param>
    /// <exception cref="CliException">A service has failed, or the time is up.</exception>
    public async Task RunAsync(bool restartAll, bool healthy, CancellationToken token)
    {
        await RestartAsync(restartAll ? Restartable() : [], token);
        while (Restartable().FindAll(each => CausesOf(each).Any()) is [_, ..] due)
        {
            await UntilAsync([.. due.SelectMany(CausesOf).Distinct()], healthy: true, token);
            await RestartAsync(due, token);
        }

        await UntilAsync(services, healthy, token);
    }

    List<ConvertedService> Restartable() =>
        [.. services.Where(each => each.Workloads is [{ Kind: not Job.KindName } key] && !renewed.Contains(key))];

    IEnumerable<ConvertedService> CausesOf(ConvertedService service) =>
        services.Where(other => other.Workloads.Any(renewed.Contains) && service.RestartsWith.Contains(other.Name));

    async Task RestartAsync(List<ConvertedService> due, CancellationToken token)
    {
        foreach (var key in due.SelectMany(each => each.Workloads))
        {
            var annotation = $"\"{RolloutAnnotations.RestartedAt}\":\"{TimeProvider.System.GetUtcNow():O}\"";
            await objects.PatchAsync(
                key,
                """{"spec":{"template":{"metadata":{"annotations":{""" + annotation + "}}}}}",
                token
            );
            Console.WriteLine($"{ProjectObjects.NameOf(key)} restarted");
            renewed.Add(key);
        }
    }

    async Task UntilAsync(IReadOnlyList<ConvertedService> awaited, bool healthy, CancellationToken token)
    {
        for (var pause = FirstPause; await PendingAsync(awaited, healthy, token) is [_, ..] pending; pause *= 1.1)
        {
            if (TimeProvider.System.GetElapsedTime(_start) >= timeout)
                throw new CliException($"timed out waiting for {string.Join(", ", pending)}");
            await Task.Delay(pause = pause < LongestPause ? pause : LongestPause, token);
        }
    }

    async Task<List<string>> PendingAsync(
        IReadOnlyList<ConvertedService> awaited,
        bool healthy,
        CancellationToken token
    )
    {
        var wanted = awaited.SelectMany(each => each.Workloads, (service, key) => (service, key)).ToList();
        var workloads = (await objects.ListAsync(wanted.Select(each => each.key.Kind).Distinct(), token)).ToDictionary(
            each => each.Key
        );
        var pods = await objects.PodsAsync(token);
        var blocking = pods.Where(pod => pod.Spec.SchedulingGates.Count > 0)
            .SelectMany(pod => Dependencies.Read(pod.Metadata.Annotations, _ => { }))
            .ToHashSet();
        List<string> pending = [];
        foreach (var (service, key) in wanted)
        {
            var progress = ServiceProgress.Of(
                service,
                workloads.GetValueOrDefault(key),
                pods.Where(pod => ProjectObjects.IsOf(pod, [service.Name])),
                renewed.Contains(key) ? (before.FirstOrDefault(each => each.Key == key), _earlierPods) : null
            );
            var lasting = Note(service, key, progress);
            if (
                lasting >= progress.ReadyAfter
                || (progress.IsStarted && !healthy && !blocking.Contains((key.Kind, key.Name)))
            )
                continue;
            if (lasting >= progress.FailsAfter)
                throw new CliException(
                    $"service {service.Name}: {progress.Text}; see `orch compose logs {service.Name}` and `orch compose ps`"
                );
            pending.Add($"{service.Name} ({progress.Text})");
        }

        return pending;
    }

    /// <returns>For how long it has been on its way to being ready, or to failing.</returns>
    TimeSpan Note(ConvertedService service, ResourceKey key, ServiceProgress progress)
    {
        var (last, since) = _seen.GetValueOrDefault(key);
        if (progress.Text != last?.Text && progress.Text != "starting")
            Console.Error.WriteLine($"{service.Name}: {progress.Text}");
        if (last is null || (last.FailsAfter, last.ReadyAfter) != (progress.FailsAfter, progress.ReadyAfter))
            since = TimeProvider.System.GetTimestamp();
        _seen[key] = (progress, since);
        return TimeProvider.System.GetElapsedTime(since);
    }
}
