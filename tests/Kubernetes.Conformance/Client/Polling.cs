using System.Diagnostics;
using Xunit.Sdk;

namespace Orchestrator.Kubernetes.Conformance.Client;

/// <summary>Waits on assertions, so that a timeout shows what was wrong last.</summary>
public static class Polling
{
    /// <summary>Reached only when something is broken or the machine is very busy.</summary>
    public static readonly TimeSpan Deadline = TimeSpan.FromSeconds(
        int.Parse(Environment.GetEnvironmentVariable("ORCH_CONFORMANCE_SECONDS") ?? "240")
    );

    public static Task RetryAsync(Func<Task> assertion, int extraSeconds = 0) =>
        RetryAsync(
            async () =>
            {
                await assertion();
                return true;
            },
            extraSeconds
        );

    /// <param name="extraSeconds">How long it is expected to take on an idle machine, if that is long.</param>
    public static async Task<T> RetryAsync<T>(Func<Task<T>> assertion, int extraSeconds = 0)
    {
        for (var waited = Stopwatch.StartNew(); ; await PauseAsync(waited))
        {
            try
            {
                return await assertion();
            }
            catch (XunitException) when (waited.Elapsed < Deadline + TimeSpan.FromSeconds(extraSeconds))
            {
                // Not yet; the last failure is thrown.
            }
        }
    }

    /// <summary>A period or a number of rounds: upstream's in a full run, and a smaller one in CI.</summary>
    public static int Scaled(int quick, int upstream) => Testing.Cases.Full ? upstream : quick;

    /// <summary>For what must not happen: the assertion holds at each poll of this period.</summary>
    public static async Task ThroughoutAsync(int seconds, Func<Task> assertion)
    {
        for (var waited = Stopwatch.StartNew(); waited.Elapsed.TotalSeconds < seconds; await Task.Delay(1000))
            await assertion();
        await assertion();
    }

    // Polls get rarer, or they would take the processor from what they wait for.
    static Task PauseAsync(Stopwatch waited) => Task.Delay((int)Math.Min(150 + waited.ElapsedMilliseconds / 4, 2000));
}
