using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Orchestrator.Model.Values;

namespace Orchestrator.NodeAgent.Supervision;

/// <summary>
/// Runs background loops. One that ends before it is cancelled is logged, reported and restarted; the others go on,
/// because ending the agent would let its fences expire.
/// </summary>
public sealed partial class LoopSupervisor(TimeProvider time, ILogger log)
{
    const int MaxReasonLength = 200;

    /// <summary>A failure is reported for this long. Longer than any back-off, so a crash loop shows without gaps.</summary>
    internal static readonly TimeSpan Probation = TimeSpan.FromMinutes(1);

    static readonly TimeSpan FirstBackOff = TimeSpan.FromMilliseconds(250),
        MaxBackOff = TimeSpan.FromSeconds(16);

    readonly ConcurrentDictionary<string, (string Reason, long At)> _failures = [];

    /// <summary>"NAME: reason" for each loop that failed recently.</summary>
    public IReadOnlyList<string> Failures =>
        [
            .. _failures
                .Where(each => time.GetElapsedTime(each.Value.At) < Probation)
                .Select(each => $"{each.Key}: {each.Value.Reason}")
                .Order(StringComparer.Ordinal),
        ];

    /// <summary>Completes when all loops have ended after the cancellation.</summary>
    public Task RunAsync(IReadOnlyDictionary<string, Func<CancellationToken, Task>> loops, CancellationToken cancel) =>
        Task.WhenAll(loops.Select(loop => RunAsync(loop.Key, loop.Value, cancel)));

    public async Task RunAsync(string name, Func<CancellationToken, Task> loop, CancellationToken cancel)
    {
        var backOff = FirstBackOff;
        do
        {
            var started = time.GetTimestamp();
            try
            {
                await loop(cancel);
                if (!cancel.IsCancellationRequested)
                    throw new InvalidOperationException("it returned unexpectedly");
            }
            catch (OperationCanceledException) when (cancel.IsCancellationRequested)
            {
                return;
            }
            catch (Exception failure)
            {
                Report(name, failure);
            }

            if (time.GetElapsedTime(started) >= Probation)
                backOff = FirstBackOff;
            await Task.Delay(backOff, time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            backOff = Backoff.Next(backOff, MaxBackOff);
        } while (!cancel.IsCancellationRequested);
    }

    /// <summary>For a loop that its owner restarts. Names are remembered, so use few.</summary>
    public void Report(string name, Exception failure)
    {
        var reason = failure.Message.ReplaceLineEndings(" ");
        _failures[name] = (reason[..Math.Min(reason.Length, MaxReasonLength)], time.GetTimestamp());
        LogFailed(log, failure, name);
    }

    [LoggerMessage(7600, LogLevel.Error, "the {Loop} loop failed; restarting it")]
    private static partial void LogFailed(ILogger log, Exception failure, string loop);
}
