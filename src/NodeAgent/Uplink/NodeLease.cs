using System.Collections.Concurrent;
using Orchestrator.Model.Nodes;

namespace Orchestrator.NodeAgent.Uplink;

/// <summary>
/// How long this node's pods are surely its own: a lease from the moment at which the last beat that was answered was sent, by the monotonic clock. The
/// control plane counts from when it received the beat, which is later, so it never gives a pod away before.
/// </summary>
sealed class NodeLease(TimeProvider time)
{
    /// <summary>
    /// How much longer than the lease a pod that must run at most once may go on: an agent that is restarted or upgraded within this time finds it running.
    /// </summary>
    public static readonly TimeSpan Patience = ClusterTiming.FenceDelay;

    /// <summary>The most time between the stop signal of a fence and its SIGKILL. Every failover of a StatefulSet waits for it.</summary>
    public static readonly TimeSpan StopGrace = ClusterTiming.FenceStopGrace;

    /// <summary>How long after the end of the lease such a pod has surely ended: its patience, its grace, the kill, and clocks that run a little apart.</summary>
    public static readonly TimeSpan Fence = ClusterTiming.Fence;

    // Those without an answer are forgotten with their session.
    readonly ConcurrentDictionary<long, long> _sent = new();

    Renewal? _last;

    /// <summary>What is left of it; zero as long as no beat was answered.</summary>
    public TimeSpan Remaining => Left(TimeSpan.Zero);

    /// <summary>How long a pod that must run at most once may go on from now: what is counted is when the last beat that was answered was sent, however late its answer was read.</summary>
    public TimeSpan UntilFence => Left(Patience);

    /// <summary>A session begins, whose beats are numbered anew.</summary>
    public void Begin() => _sent.Clear();

    /// <summary>A beat is about to be sent.</summary>
    public void Sending(long sequence) => _sent[sequence] = time.GetTimestamp();

    /// <summary>A beat was answered.</summary>
    /// <param name="length">The lease that the server gives.</param>
    public void Renewed(long sequence, TimeSpan length)
    {
        if (_sent.TryRemove(sequence, out var at)) Volatile.Write(ref _last, new Renewal(at, length));
    }

    TimeSpan Left(TimeSpan more) =>
        Volatile.Read(ref _last) is { } last && last.Length + more - time.GetElapsedTime(last.At) is { Ticks: > 0 } left ? left : TimeSpan.Zero;

    sealed record Renewal(long At, TimeSpan Length);
}
