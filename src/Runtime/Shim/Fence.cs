using System.Diagnostics;
using Orchestrator.Runtime.Syscalls;

namespace Orchestrator.Runtime.Shim;

/// <summary>
/// A time until which containers may run, unless it is put off again: that of a pod which must run at most once in a cluster, and whose agent may die or
/// hang while the cluster starts it elsewhere. By the monotonic clock, which nobody sets.
/// </summary>
sealed class Fence : IDisposable
{
    /// <summary>When the containers get their stop signal.</summary>
    long? _due;
    long _deadline;
    bool _isDone;

    /// <summary>When those that got it are killed. Nothing moves this: a program that is half shut down may never end by itself.</summary>
    long? _killAt;

    /// <summary>Ready to be read from at the deadline, for whoever has it open (timerfd_create(2)).</summary>
    public Fd Timer { get; } = Kernel.Timer();

    public bool IsSet => _due is not null;

    public bool HasFallen => _due <= Now;

    /// <summary>How long poll(2) may wait for it; -1 for ever.</summary>
    public int Milliseconds => long.Min(_isDone ? long.MaxValue : _due ?? long.MaxValue, _killAt ?? long.MaxValue) is var next and not long.MaxValue ? (int)long.Clamp(next - Now, 0, int.MaxValue) : -1;

    static long Now => (long)Stopwatch.GetElapsedTime(0).TotalMilliseconds;

    /// <param name="milliseconds">From now to the deadline.</param>
    /// <param name="until">The clock's latest, in milliseconds, as whoever asks sees it: what was asked long ago and is only read now puts nothing off.</param>
    /// <param name="graceMilliseconds">The fence falls this long before the deadline.</param>
    public void PutOff(int milliseconds, long until, int graceMilliseconds)
    {
        _deadline = long.Min(Now + milliseconds, until);
        (_due, _isDone) = (_deadline - graceMilliseconds, false);
        Kernel.SetTimer(Timer, _deadline);
    }

    public void Lift() => _due = null;

    /// <summary>True once, when the time is over.</summary>
    public bool Falls()
    {
        if (_isDone || !HasFallen) return false;
        _killAt = long.Min(_killAt ?? _deadline, _deadline);
        return _isDone = true;
    }

    /// <summary>True once after a fall, when the grace is over.</summary>
    public bool Kills()
    {
        if (!(_killAt <= Now)) return false;
        _killAt = null;
        return true;
    }

    public void Dispose() => Timer.Dispose();
}
