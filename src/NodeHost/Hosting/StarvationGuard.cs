using Orchestrator.Model.Nodes;

namespace Orchestrator.NodeHost.Hosting;

/// <summary>
/// Adds pool threads while all of them are blocked, as when the loops of many pods flush to a saturated disk,
/// and while work piles up.
/// Heartbeats and Raft run on the same pool, to which the runtime adds only two threads a second.
/// </summary>
sealed class StarvationGuard : IDisposable
{
    /// <summary>Two for each pod of a full node.</summary>
    const int MaxThreads = 256;

    /// <summary>Twice the requests that one API client may have in flight, so that a flood leaves threads to Raft.</summary>
    const int BacklogThreads = 32;

    /// <summary>Checks for which those stay: a flood comes in waves.</summary>
    const int BacklogChecks = 40;

    /// <summary>A quarter of the shortest election timeout.</summary>
    static readonly TimeSpan Interval = ClusterTiming.Fastest.ElectionTimeout / 4;

    /// <summary>While the pool is idle and only leases are at stake, which last seconds.</summary>
    static readonly TimeSpan IdleInterval = ClusterTiming.Tick;

    readonly Thread _thread;
    readonly ManualResetEvent _disposed = new(false);

    public StarvationGuard()
    {
        _thread = new Thread(Watch) { IsBackground = true, Name = "pool guard" };
        _thread.Start();
    }

    public Func<bool> HasElections { get; set; } = () => true;

    public void Dispose()
    {
        _disposed.Set();
        _thread.Join();
        _disposed.Dispose();
    }

    void Watch()
    {
        ThreadPool.GetMinThreads(out var usual, out var completions);
        ThreadPool.GetMaxThreads(out var limit, out _);
        var backlogLeft = 0;
        var pause = Interval;
        for (var minimum = usual; !_disposed.WaitOne(pause); )
        {
            ThreadPool.GetAvailableThreads(out var available, out _);
            var busy = limit - available;
            var isStarved = busy >= minimum && ThreadPool.PendingWorkItemCount > 0 && !IsCpuBound();
            var wanted = Math.Max(usual, isStarved ? Math.Min(2 * busy, MaxThreads) : Math.Min(minimum, busy + usual));
            if (busy < usual)
                wanted = usual;
            backlogLeft =
                ThreadPool.PendingWorkItemCount >= BacklogThreads ? BacklogChecks : Math.Max(0, backlogLeft - 1);
            if (backlogLeft > 0)
                wanted = Math.Max(wanted, BacklogThreads);
            if (wanted != minimum && ThreadPool.SetMinThreads(wanted, completions))
                minimum = wanted;
            pause =
                busy > 0 || minimum != usual ? Interval
                : HasElections() ? IdleInterval / 2
                : IdleInterval;
        }

        ThreadPool.SetMinThreads(usual, completions);
    }

    // More threads would then only take turns. One of the runnable ones is this thread.
    static bool IsCpuBound()
    {
        try
        {
            return Directory.EnumerateDirectories("/proc/self/task").Count(IsRunnable) > Environment.ProcessorCount;
        }
        catch (IOException)
        {
            return true; // a thread has ended meanwhile; the next check decides
        }
    }

    // proc_pid_stat(5): the state follows the name, which is in parentheses.
    static bool IsRunnable(string task) => File.ReadAllText($"{task}/stat").Contains(") R ", StringComparison.Ordinal);
}
