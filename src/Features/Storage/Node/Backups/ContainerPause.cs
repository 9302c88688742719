using System.Diagnostics;
using System.Globalization;
using Orchestrator.Contracts.Native;
using Orchestrator.NodeAgent.Containers;

namespace Orchestrator.NodeAgent.Volumes.Backups;

/// <summary>
/// Freezes containers for a bounded time. A shell process pauses and resumes each, so a container is resumed also if
/// the agent hangs or is killed.
/// </summary>
static class ContainerPause
{
    const int TimedOut = 3;

    // cat ends when the agent closes its input, or dies.
    const string Script = """
        trap '' TERM INT HUP PIPE
        seconds=$1 id=$2; shift 2
        "$@" pause "$id" </dev/null || exit 1
        echo paused
        timeout --foreground --signal KILL "$seconds" cat; held=$?
        "$@" resume "$id" </dev/null || exit 1
        [ $held = 0 ] || exit 3
        """;

    /// <summary>Runs the work while all the containers are frozen.</summary>
    /// <param name="tooLong">The error if the time runs out; null for a backup's.</param>
    /// <exception cref="IOException">One was not frozen all the time.</exception>
    public static async Task<T> DuringAsync<T>(
        IContainerCommands runtime,
        IEnumerable<string> containers,
        int maxSeconds,
        Func<CancellationToken, Task<T>> work,
        CancellationToken cancel,
        string? tooLong = null
    )
    {
        tooLong ??=
            $"copying the last changes took more than {maxSeconds} s, so the pods were resumed; raise maxPauseSeconds";
        List<string> ids = [.. containers.Distinct().Order(StringComparer.Ordinal)];
        List<IDisposable> locks = [];
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        List<Process> holders = [];
        try
        {
            foreach (var id in ids)
                locks.Add(await PausedContainers.HoldAsync(id, cancel));
            var seconds = maxSeconds.ToString(CultureInfo.InvariantCulture);
            foreach (var (command, id) in ids.Select(runtime.FreezerOf))
                holders.Add(ExternalProgram.Start(["/bin/sh", "-c", Script, "pause", seconds, id, .. command]));
            foreach (var holder in holders)
            {
                if (await holder.StandardOutput.ReadLineAsync(cancel) is null)
                    throw new IOException($"pausing a container failed: {await ErrorOfAsync(holder)}");
            }

            if (holders.Count > 0)
                limit.CancelAfter(TimeSpan.FromSeconds(maxSeconds));
            var result = await work(limit.Token);
            await ReleaseAsync(holders);
            return holders.Find(holder => holder.ExitCode != 0) switch
            {
                null => result,
                { ExitCode: TimedOut } => throw new IOException(tooLong),
                var failed => throw new IOException($"resuming a container failed: {await ErrorOfAsync(failed)}"),
            };
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw new IOException(tooLong);
        }
        finally
        {
            await ReleaseAsync(holders);
            holders.ForEach(holder => holder.Dispose());
            locks.ForEach(each => each.Dispose());
        }
    }

    static Task ReleaseAsync(List<Process> holders)
    {
        holders.ForEach(holder => holder.StandardInput.Close());
        return Task.WhenAll(holders.Select(holder => holder.WaitForExitAsync()));
    }

    static async Task<string> ErrorOfAsync(Process holder) => (await holder.StandardError.ReadToEndAsync()).Trim();
}
