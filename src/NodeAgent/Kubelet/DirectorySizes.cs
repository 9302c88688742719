using System.Collections.Concurrent;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Orchestrator.NodeAgent.Pressure;

namespace Orchestrator.NodeAgent.Kubelet;

readonly record struct DirectorySize(long Bytes, long Inodes);

/// <summary>Measures directories in the background, and only those that are asked for: no request waits for du.</summary>
sealed partial class DirectorySizes(TimeProvider time, ILogger log)
{
    /// <summary>The pause after a measurement, in multiples of its duration.</summary>
    const int RestFactor = 4;

    static readonly TimeSpan MaxAge = TimeSpan.FromMinutes(1);

    readonly ConcurrentDictionary<string, (DirectorySize? Size, long At)> _measured = [];
    readonly ConcurrentDictionary<string, bool> _queued = [];
    readonly Channel<string> _queue = Channel.CreateUnbounded<string>();

    /// <summary>The last result; null until there is one.</summary>
    public DirectorySize? Of(string directory)
    {
        var isFresh = _measured.TryGetValue(directory, out var last) && time.GetElapsedTime(last.At) < MaxAge;
        if (!isFresh && _queued.TryAdd(directory, true))
            _queue.Writer.TryWrite(directory);
        return last.Size;
    }

    public async Task RunAsync(CancellationToken cancel)
    {
        while (await _queue.Reader.WaitToReadAsync(cancel))
        {
            foreach (var gone in _measured.Keys.Where(each => !Directory.Exists(each)))
                _measured.TryRemove(gone, out _);
            for (var left = _queue.Reader.Count; left > 0 && _queue.Reader.TryRead(out var directory); left--)
            {
                var started = time.GetTimestamp();
                await MeasureAsync(directory, cancel);
                await Task.Delay(time.GetElapsedTime(started) * RestFactor, time, cancel);
            }
        }
    }

    async Task MeasureAsync(string directory, CancellationToken cancel)
    {
        DirectorySize? size = null;
        try
        {
            var (bytes, inodes) = await DiskUse.OfAsync([directory], cancel);
            size = new(bytes, inodes);
        }
        catch (IOException failure)
        {
            LogFailed(log, directory, failure.Message);
        }
        finally
        {
            _measured[directory] = (size, time.GetTimestamp());
            _queued.TryRemove(directory, out _);
        }
    }

    [LoggerMessage(7750, LogLevel.Warning, "failed to measure {Directory} for /stats/summary: {Problem}")]
    private static partial void LogFailed(ILogger log, string directory, string problem);
}
