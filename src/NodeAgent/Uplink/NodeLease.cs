using System.Collections.Concurrent;
using Orchestrator.Model.Nodes;

namespace Orchestrator.NodeAgent.Uplink;

/// <summary>
/// How long this node's pods are surely its own: a lease from the moment at which the last beat that was answered was sent, by the monotonic clock. The
/// control plane counts from when it received the beat, which is later, so it never gives a pod away before.
/// </summary>
sealed class NodeLease(TimeProvider time)
{
    /// <summary>The most time between the stop signal of a fence and its SIGKILL. Every failover of a StatefulSet waits for it.</summary>
    public static readonly TimeSpan StopGrace = ClusterTiming.FenceStopGrace;

    /// <summary>How long after the end of the lease such a pod has surely ended: its delay, its grace, the kill, and clocks that run a little apart.</summary>
    public static readonly TimeSpan Fence = ClusterTiming.Fence;

    // Those without an answer are forgotten with their session.
    readonly ConcurrentDictionary<long, long> _sent = new();

    Renewal? _last;

    /// <summary>What is left of it; zero as long as no beat was answered.</summary>
    public TimeSpan Remaining => Left(static last => last.Length);

    /// <summary>How long a pod that must run at most once may go on from now: what is counted is when the last beat that was answered was sent, however late its answer was read.</summary>
    public TimeSpan UntilFence => Left(static last => last.Length + last.FenceDelay);

    /// <summary>A session begins, whose beats are numbered anew.</summary>
    public void Begin() => _sent.Clear();

    /// <summary>A beat is about to be sent.</summary>
    public void Sending(long sequence) => _sent[sequence] = time.GetTimestamp();

    /// <summary>A beat was answered.</summary>
    /// <param name="length">The lease that the server gives.</param>
    /// <param name="fenceDelay">What it grants beyond that, of which no more is used than the node has promised.</param>
    public void Renewed(long sequence, TimeSpan length, TimeSpan fenceDelay)
    {
        var delay = Math.Clamp(fenceDelay.Ticks, ClusterTiming.UpgradeFenceDelay.Ticks, ClusterTiming.FenceDelay.Ticks);
        if (_sent.TryRemove(sequence, out var at)) Volatile.Write(ref _last, new Renewal(at, length, new TimeSpan(delay)));
    }

    TimeSpan Left(Func<Renewal, TimeSpan> length) =>
        Volatile.Read(ref _last) is { } last && length(last) - time.GetElapsedTime(last.At) is { Ticks: > 0 } left ? left : TimeSpan.Zero;

    sealed record Renewal(long At, TimeSpan Length, TimeSpan FenceDelay);
}
