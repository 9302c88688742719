using Orchestrator.Contracts;
using Orchestrator.Contracts.Native;

namespace Orchestrator.NodeHost.Hosting;

/// <summary>
/// Returns free heap to the kernel once the process is idle. The runtime does so only during collections, and an idle
/// process triggers none, so it would keep the garbage and pooled buffers of its start or last burst.
/// </summary>
sealed class IdleCollector
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    /// <summary>Allocated in one interval. Heartbeats stay below it.</summary>
    const long IdleBytes = 16 << 20;

    /// <summary>Allocated since the last collection. Less is not worth one.</summary>
    const long MinGarbageBytes = 4 << 20;

    /// <summary>The collection stops all threads, for a time that grows with the heap.</summary>
    const long MaxHeapBytes = 128 << 20;

    /// <summary>Between two collections: two minutes.</summary>
    const int MinIntervals = 12;

    /// <summary>Collecting this much garbage takes about a millisecond.</summary>
    const long MinYoungBytes = 1 << 20;

    /// <summary>Allocated in busy intervals in a row. So much is collected as soon as they end.</summary>
    const long BurstBytes = 128 << 20;

    /// <summary>The array pool drops a burst's buffers only in a collection half a minute or more after the first.</summary>
    const int RoundsPerCompaction = 5;

    long _atCheck;
    long _atBurstCheck;
    long _burst;
    long _atYoungCheck;
    long _atCollection;
    long _intervals = MinIntervals;

    /// <summary>Background collections that are still due for the last burst, whose objects may leave the history only later.</summary>
    int _owed;

    /// <param name="mayPause">False while a pause could cost an election.</param>
    public static ITimer Start(TimeProvider time, Func<bool> mayPause)
    {
        IdleCollector collector = new();
        return time.CreateTimer(_ => Check(), null, Interval, Interval);

        void Check()
        {
            var allocated = GC.GetTotalAllocatedBytes();
            var isYoungDue = collector.IsYoungDue(allocated);
            var isOwed = collector.IsOwed(allocated);
            if (mayPause() && collector.IsDue(allocated, GC.GetTotalMemory(false)))
                GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
            else if (isOwed) // what is left may then be small enough to compact
                BackgroundCollection.Start();
            else
            {
                if (isYoungDue)
                    GC.Collect(0);
                return;
            }

            _ = Libc.MallocTrim(0); // what the JIT and OpenSSL have freed
        }
    }

    /// <summary>Heartbeats would otherwise fill a young generation that is sized for load. Called once per interval.</summary>
    /// <param name="allocatedBytes">Since the process started.</param>
    public bool IsYoungDue(long allocatedBytes)
    {
        var garbage = allocatedBytes - _atYoungCheck;
        if (garbage < MinYoungBytes)
            return false;
        _atYoungCheck = allocatedBytes;
        return garbage < IdleBytes;
    }

    /// <summary>True in the first idle intervals after a burst. Called once per interval.</summary>
    /// <param name="allocatedBytes">Since the process started.</param>
    public bool IsOwed(long allocatedBytes)
    {
        var (garbage, burst) = (allocatedBytes - _atBurstCheck, _burst);
        (_atBurstCheck, _burst) = (allocatedBytes, garbage < IdleBytes ? 0 : burst + garbage);
        if (garbage >= IdleBytes)
            return false;
        (_owed, _intervals) =
            burst >= BurstBytes ? (BackgroundCollection.Rounds, MinIntervals) : (int.Max(0, _owed - 1), _intervals);
        return _owed > 0;
    }

    /// <summary>Called once per interval.</summary>
    /// <param name="allocatedBytes">Since the process started.</param>
    public bool IsDue(long allocatedBytes, long heapBytes)
    {
        var isIdle = allocatedBytes - _atCheck < IdleBytes;
        _atCheck = allocatedBytes;
        _intervals++;
        var isWorthIt =
            _owed > 0
                ? _intervals >= RoundsPerCompaction
                : _intervals >= MinIntervals && allocatedBytes - _atCollection >= MinGarbageBytes;
        if (!isIdle || !isWorthIt || heapBytes > MaxHeapBytes)
            return false;
        (_atCollection, _intervals) = (allocatedBytes, 0);
        return true;
    }
}
