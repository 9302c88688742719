using System.Buffers;
using System.Threading.Channels;
using Orchestrator.Contracts.Security;
using Orchestrator.Model.State;

namespace Orchestrator.Store;

/// <summary>
/// Group commit: commands that wait while an entry is being flushed share the next one. One entry is under way at a time: the log replicates in rounds, one after
/// the other, so that a second one would only be smaller and wait there.
/// </summary>
sealed class Batcher : IAsyncDisposable
{
    /// <summary>Writers wait in line beyond this, so that memory stays bounded.</summary>
    const int QueueLength = 4096;

    /// <summary>Commands in one entry, from which on it is the number of rounds that counts, and not the time of one.</summary>
    const int Crowd = 16, LargeCrowd = 64;

    /// <summary>A writer that goes on at once has written again by then. More than a tick, by which a timer may be early.</summary>
    static readonly TimeSpan Quiet = TimeSpan.FromMilliseconds(5);

    /// <summary>One tick of the kernel: timers keep no shorter time.</summary>
    static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(4);

    readonly IStateLog _log;
    readonly Func<EncryptionKey?> _activeKey;
    readonly TimeProvider _clock;
    readonly Channel<Waiting> _queue = Channel.CreateBounded<Waiting>(new BoundedChannelOptions(QueueLength) { SingleReader = true });
    readonly CancellationTokenSource _closing = new();
    readonly TimeSpan _patience;

    // The followers hear with the next entry, or else with the next heartbeat, that one is committed. Until then it is not in their state, and whoever
    // watches through them waits: so they are told when no entry follows. Not sooner: the next one would wait behind the telling.
    readonly ITimer _telling;
    readonly Task _batching;

    /// <param name="patience">How long one entry may take.</param>
    /// <param name="tell">Has the followers hear what is committed.</param>
    public Batcher(IStateLog log, Func<EncryptionKey?> activeKey, TimeSpan patience, Func<Task> tell, TimeProvider clock)
    {
        _log = log;
        _activeKey = activeKey;
        _clock = clock;
        _patience = patience;
        _telling = clock.CreateTimer(state => _ = TellAsync(tell), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _batching = BatchAsync();
    }

    /// <exception cref="NotLeaderException">This server does not lead. Nothing was written.</exception>
    /// <exception cref="StoreBusyException">Too many commands waited before it. Nothing was written.</exception>
    /// <exception cref="OutcomeUnknownException">The command may or may not be applied, now or later.</exception>
    public async Task<Proposed> ProposeAsync(Proposal command, CancellationToken token)
    {
        var waiting = new Waiting(command, new(TaskCreationOptions.RunContinuationsAsynchronously));
        try
        {
            await _queue.Writer.WriteAsync(waiting, token);
        }
        catch (ChannelClosedException cause)
        {
            throw new NotLeaderException(null, cause);
        }
        catch (OperationCanceledException cause)
        {
            throw new StoreBusyException(cause);
        }

        try
        {
            return await waiting.Answer.Task.WaitAsync(token);
        }
        catch (OperationCanceledException cause) when (token.IsCancellationRequested)
        {
            throw new OutcomeUnknownException("no quorum responded in time.", cause);
        }
    }

    public async ValueTask DisposeAsync()
    {
        _queue.Writer.TryComplete();
        await _closing.CancelAsync();
        await _batching;
        await _telling.DisposeAsync();
        _closing.Dispose();
    }

    async Task BatchAsync()
    {
        while (await _queue.Reader.WaitToReadAsync())
        {
            _telling.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            var batch = new List<Waiting>();
            for (var bytes = 0; batch.Count < Batch.MaxCommands && _queue.Reader.TryPeek(out var next); batch.Add(next))
            {
                bytes += next.Proposal.Bytes.Length;
                if (batch.Count > 0 && bytes > Batch.MaxBytes)
                {
                    break;
                }

                _queue.Reader.TryRead(out _);
            }

            var started = _clock.GetTimestamp();
            await ProposeAsync(batch);
            await Task.Delay(GatheringAfter(batch.Count, _clock.GetElapsedTime(started)), _clock);
            _telling.Change(Quiet, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>
    /// Those who were just answered come back while the next entry is under way, so that a crowd falls into groups that each pay for a round. A moment between
    /// two entries makes fewer and larger groups: never more than an entry takes, and not for a few writers. As commit_delay and commit_siblings of PostgreSQL.
    /// </summary>
    TimeSpan GatheringAfter(int answered, TimeSpan took) =>
        answered < Crowd || took < Tick || _queue.Reader.Count >= Batch.MaxCommands ? TimeSpan.Zero
        : answered < LargeCrowd || took < 2 * Tick ? Tick
        : 2 * Tick;

    async Task ProposeAsync(List<Waiting> batch)
    {
        var term = _log.Term;
        batch.RemoveAll(waiting => waiting.Proposal.Term is { } own && own != term && waiting.Answer.TrySetException(new NotLeaderException(_log.Leader)));
        if (batch.Count == 0) return;
        try
        {
            StoreMetrics.Proposed(batch.Count);
            using var time = CancellationTokenSource.CreateLinkedTokenSource(_closing.Token);
            time.CancelAfter(_patience);
            ReadOnlyMemory<byte>[] parts = [.. batch.Select(waiting => waiting.Proposal.Bytes)];
            using var room = MemoryPool<byte>.Shared.Rent(Batch.LengthOf(parts));
            var entry = Batch.Join(parts, room.Memory);
            Command[] commands = [.. batch.Select(waiting => waiting.Proposal.Command)];
            if (Batch.HasSecret(commands) && _activeKey() is { } key) entry = Batch.Encrypt(entry.Span, key);
            Failpoints.Reach(Failpoint.Proposing);
            var applied = (BatchResult)(await _log.ProposeAsync(entry, commands, batch.Exists(static waiting => waiting.Proposal.Term is not null) ? term : null, time.Token))!; // ours is never null
            Failpoints.Reach(Failpoint.Answering);
            for (var i = 0; i < batch.Count; i++)
            {
                batch[i].Answer.SetResult(new Proposed(applied.Results[i], applied.Index));
            }
        }
        catch (Exception cause)
        {
            // What the log does not call a refusal may have been written.
            var refused = cause as StoreUnavailableException ?? new OutcomeUnknownException(cause.Message, cause);
            foreach (var waiting in batch)
            {
                waiting.Answer.TrySetException(refused);
            }
        }
    }

    // When it fails they hear with the next heartbeat, or from the next leader.
    static async Task TellAsync(Func<Task> tell) => await tell().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    sealed record Waiting(Proposal Proposal, TaskCompletionSource<Proposed> Answer);
}

/// <summary>A command's result and the index of the log entry it was in.</summary>
sealed record Proposed(ApplyResult Result, long Index);
