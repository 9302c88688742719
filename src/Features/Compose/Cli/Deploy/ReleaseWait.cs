using Orchestrator.Cli.Commands.Applications.Compose;
using Orchestrator.Compose;
using Orchestrator.Compose.Conversion;
using Orchestrator.Compose.Deploy;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Cli.Commands.Applications.Deploy;

/// <summary>Follows the workloads of a release, and prints each change.</summary>
/// <param name="earlier">The project's pods before the release.</param>
sealed class ReleaseWait(
    ProjectObjects objects,
    IReadOnlyList<ConvertedService> services,
    IEnumerable<Pod> earlier,
    DeploySettings settings
)
{
    /// <summary>For what has no limit of its own, such as a pull. A job that runs has none.</summary>
    static readonly TimeSpan Stuck = TimeSpan.FromMinutes(10);

    /// <summary>Most services respond sooner, and need no line about it.</summary>
    static readonly TimeSpan Quiet = TimeSpan.FromSeconds(3);

    readonly HashSet<string?> _earlier = [.. earlier.Select(pod => pod.Metadata.Uid)];
    readonly Dictionary<ResourceKey, Followed> _followed = [];
    bool _notedMonitor;

    /// <summary>Whether a working release is being replaced.</summary>
    public bool HasFallback { get; init; }

    /// <summary>An earlier release waits for no migration, which may be a later release's and have failed.</summary>
    public bool IgnoresDependencies { get; init; }

    /// <summary>Takes the workloads among these, but for schedules, which have nothing to wait for.</summary>
    public void Add(IEnumerable<Resource> resources)
    {
        foreach (
            var each in resources.Where(each => each is not CronJob && ProjectChanges.TemplateOf(each) is not null)
        )
            _followed[each.Key] = new(
                services.FirstOrDefault(service => service.Workloads.Contains(each.Key))
                    ?? new(ProjectChanges.ServiceOf(each) ?? each.Name, "", [each.Key])
            );
    }

    public Pod? PodOf(string? serviceLabel) =>
        _followed.Values.FirstOrDefault(each => ComposeNames.LabelValue(each.Service.Name) == serviceLabel)?.Pod;

    /// <exception cref="ReleaseFailedException">A workload has failed.</exception>
    public async Task UntilAsync(ReleaseStep step, CancellationToken token)
    {
        for (
            var pause = ProjectObjects.PollInterval / 2;
            await PollAsync(token) is var least && least < step;
            pause *= 1.03
        )
        {
            if (least == ReleaseStep.Serving && HasFallback && settings.MonitorSeconds > 0 && !_notedMonitor)
            {
                _notedMonitor = true;
                await Console.Error.WriteLineAsync(
                    $"Monitoring the release for {settings.MonitorSeconds} s. After Ctrl-C, the cluster goes on with that."
                );
            }

            await Task.Delay(
                pause = TimeSpan.FromTicks(Math.Min(pause.Ticks, ProjectObjects.PollInterval.Ticks * 5)),
                token
            );
        }
    }

    async Task<ReleaseStep> PollAsync(CancellationToken token)
    {
        if (_followed.Count == 0)
            return ReleaseStep.Complete;
        // In this order, each list is at least as new as the one that it explains.
        var workloads = await objects.ListAsync(
            [.. _followed.Keys.Select(key => key.Kind).Distinct(), ReplicaSet.KindName],
            token
        );
        var pods = await objects.PodsAsync(token);
        foreach (
            var pod in pods.Where(pod =>
                IgnoresDependencies
                && pod.Spec.SchedulingGates is [{ Name: Dependencies.Gate }]
                && !pod.IsBeingDeleted()
            )
        )
            await objects.PatchAsync(pod.Key, """{"spec":{"schedulingGates":null}}""", token);
        var least = ReleaseStep.Complete;
        foreach (var (key, followed) in _followed)
        {
            var progress = ReleaseProgress.Of(
                followed.Service,
                workloads.Find(each => each.Key == key),
                workloads.OfType<ReplicaSet>(),
                pods,
                TimeSpan.FromSeconds(settings.TimeoutSeconds)
            );
            if (HasFallback && !_earlier.Contains(progress.Pod?.Metadata.Uid))
                progress = progress.WithoutCrashLoop();
            var lasting = followed.Note(progress);
            var isEndless =
                progress.Step == ReleaseStep.Complete
                || (followed.Service.MustComplete && progress.Pod is { } job && ServiceControl.IsRunning(job));
            if (
                lasting
                >= (progress.FailsAfter ?? (isEndless ? null : Stuck + TimeSpan.FromSeconds(settings.MonitorSeconds)))
            )
                throw new ReleaseFailedException(
                    $"{followed.Service.Name}: {progress.Text}{(lasting < Quiet ? "" : $" after {lasting.TotalSeconds:0} s")}",
                    followed.Pod
                )
                {
                    HealthCheck = followed.HealthCheck,
                };
            least = progress.Step < least ? progress.Step : least;
        }

        return least;
    }

    sealed class Followed(ConvertedService service)
    {
        (ReleaseStep, TimeSpan?, string?) _phase;
        long _since = TimeProvider.System.GetTimestamp();
        string? _printed;

        public ConvertedService Service => service;

        /// <summary>Kept, since a rollback may have removed it by the time that its log is wanted.</summary>
        public Pod? Pod { get; private set; }

        /// <summary>Kept too, since a pod that is being removed no longer reports it.</summary>
        public string? HealthCheck { get; private set; }

        /// <returns>For how long it has been in this phase.</returns>
        public TimeSpan Note(ReleaseProgress progress)
        {
            Pod = progress.Pod ?? Pod;
            HealthCheck = progress.Step == ReleaseStep.Starting ? progress.HealthCheck ?? HealthCheck : null;
            if ((progress.Step, progress.FailsAfter, Pod?.Metadata.Uid) is var phase && phase != _phase)
                (_phase, _since) = (phase, TimeProvider.System.GetTimestamp());
            var lasting = TimeProvider.System.GetElapsedTime(_since);
            if (
                progress.Text != _printed
                && progress.FailsAfter != TimeSpan.Zero
                && (progress.Step != ReleaseStep.Starting || lasting >= Quiet)
            )
                Console.Error.WriteLine($"{service.Name}: {_printed = progress.Text}");
            return lasting;
        }
    }
}
