using Microsoft.Extensions.Logging;
using Orchestrator.Contracts;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Storage;
using Orchestrator.NodeAgent.Machine;
using Orchestrator.Reconcile.Evictions;
using Orchestrator.Reconcile.Nodes;

namespace Orchestrator.NodeAgent.Pressure;

/// <summary>
/// Finds out who has filled the disk. While there is room it keeps a baseline of what each volume holds, so that under
/// disk pressure the claim that grew can be told from one that is merely large.
/// </summary>
sealed partial class DiskWatch(
    NodeAgentOptions options,
    ClaimMeter meter,
    DiskReserve reserve,
    TimeProvider time,
    ILogger log
)
{
    /// <summary>Walking the volumes is costly, so it waits until the free space has moved by this part of the disk.</summary>
    const int BaselinePart = 50;

    /// <summary>The pause after a walk, as a multiple of its duration.</summary>
    const int RestFactor = 10;

    static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>Between two measurements of a disk that stays full, when the last one found nobody to evict.</summary>
    static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(10);

    readonly Threshold[] _thresholds =
    [
        .. EvictionThresholds.Parse(options.EvictionHard).Where(each => each.Signal is Signal.Disk or Signal.Inodes),
    ];
    volatile DiskSample? _baseline;
    volatile string _summary = "";
    (long At, long Available)? _idle;

    /// <summary>The largest users of the disk while it is under pressure; empty otherwise.</summary>
    public string Summary => _summary;

    /// <summary>Keeps the baseline current and the journal's reserve filled.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        using PeriodicTimer timer = new(Interval, time);
        while (!cancel.IsCancellationRequested)
        {
            var started = time.GetTimestamp();
            try
            {
                reserve.Refill();
                await UpdateBaselineAsync(cancel);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException or OperationCanceledException)
            {
                if (!cancel.IsCancellationRequested)
                    LogFailed(log, e.Message);
            }

            var rest = time.GetElapsedTime(started) * RestFactor;
            var pause = rest > Interval ? Task.Delay(rest, time, cancel) : timer.WaitForNextTickAsync(cancel).AsTask();
            await pause.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>The pods to evict for a threshold that is met, each with its status message; none if that would not help.</summary>
    public async Task<IReadOnlyList<(Pod Pod, string Message)>> VictimsAsync(
        Threshold threshold,
        Supply supply,
        Func<Task<IReadOnlyList<PodConsumption>>> measurePods,
        CancellationToken cancel
    )
    {
        var signal = threshold.Signal;
        if (
            _idle is var (at, available)
            && time.GetElapsedTime(at) < IdleInterval
            && Math.Abs(available - supply.Available) < DiskPressure.Significant(signal, supply)
        )
            return [];
        var pods = await measurePods();
        var sample = await meter.SampleAsync(cancel);
        (_idle, supply) = (null, sample.Supplies[signal]);
        if (!threshold.IsMet(supply))
            return [];
        _summary = DiskPressure.Summary(signal, sample, pods);

        var baseline = _baseline = Completed(_baseline ?? sample, sample);
        if (DiskPressure.Filler(signal, baseline, sample) is { } claim)
        {
            _baseline = sample; // a pod that mounts it later, to clean up, is evicted only if it grows again
            return
            [
                .. claim
                    .Writers.Where(DiskPressure.IsEvictable)
                    .Select(pod => (pod, DiskPressure.Message(signal, claim))),
            ];
        }

        if (DiskPressure.Victim(threshold, supply, pods) is { } victim)
            return [(victim.Pod, NodePressure.Message(threshold, supply, victim))];
        _idle = (time.GetTimestamp(), supply.Available);
        return [];
    }

    async Task UpdateBaselineAsync(CancellationToken cancel)
    {
        var supplies = Supplies.Read(options.DataDirectory);
        if (_thresholds.Length == 0 || IsShort(supplies))
            return;
        _summary = "";
        if (
            _baseline is { } baseline
            && !_thresholds.Any(each => HasMoved(baseline.Supplies[each.Signal], supplies[each.Signal]))
        )
            return;
        var sample = await meter.SampleAsync(cancel);
        if (!IsShort(sample.Supplies))
            _baseline = sample;
    }

    bool IsShort(IReadOnlyDictionary<Signal, Supply> supplies) =>
        _thresholds.Any(each => each.IsMet(supplies[each.Signal]));

    static bool HasMoved(Supply before, Supply now) =>
        Math.Abs(before.Available - now.Available) > now.Capacity / BaselinePart;

    // A provisioned volume that is new began empty. A local one that is seen for the first time may always have been full.
    static DiskSample Completed(DiskSample baseline, DiskSample now) =>
        baseline with
        {
            Claims =
            [
                .. baseline.Claims,
                .. now.Claims.Where(claim =>
                    !PersistentVolume.IsProvisioned(claim.Volume)
                    && baseline.Claims.All(each => each.Volume != claim.Volume)
                ),
            ],
        };

    [LoggerMessage(184, LogLevel.Warning, "failed to check the disk; will retry: {Problem}")]
    private static partial void LogFailed(ILogger log, string problem);
}
