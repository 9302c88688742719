using System.Collections.Concurrent;

namespace Orchestrator.Oci.Client;

/// <summary>Remembers Retry-After (RFC 9110, 10.2.3) across pulls, so that no pod asks a registry before its time.</summary>
sealed class RateLimits(TimeProvider time)
{
    /// <summary>A longer wait fails the pull, so that the pod shows the reason.</summary>
    static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(10);

    /// <summary>Docker Hub names its whole window of six hours, although quota comes back all the time.</summary>
    static readonly TimeSpan LongestBlock = TimeSpan.FromMinutes(30);

    readonly ConcurrentDictionary<string, (long Since, TimeSpan Length)> _blocks = new();

    /// <summary>Notes the response's Retry-After. True if it is short enough to wait for.</summary>
    public bool Note(string key, HttpResponseMessage response)
    {
        if (response.Headers.RetryAfter is not { } retry)
            return false;
        var length = retry.Delta ?? retry.Date - (response.Headers.Date ?? time.GetUtcNow()) ?? TimeSpan.Zero;
        foreach (var over in _blocks.Where(each => time.GetElapsedTime(each.Value.Since) > each.Value.Length))
            _blocks.TryRemove(over);
        _blocks[key] = (time.GetTimestamp(), length < LongestBlock ? length : LongestBlock);
        return length <= LongestWait;
    }

    /// <summary>Waits out a short block.</summary>
    /// <returns>What is left of a long one; null when the request may be sent.</returns>
    public async Task<TimeSpan?> WaitAsync(string key, CancellationToken cancel)
    {
        if (!_blocks.TryGetValue(key, out var block))
            return null;
        var left = block.Length - time.GetElapsedTime(block.Since);
        if (left > LongestWait)
            return left;
        if (left > TimeSpan.Zero)
            await Task.Delay(left, time, cancel);
        _blocks.TryRemove(new(key, block));
        return null;
    }
}
