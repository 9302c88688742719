using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;

namespace Orchestrator.NodeAgent.Logs;

/// <summary>What of a log is wanted.</summary>
/// <param name="TailLines">Only so many of the last lines; null for all.</param>
/// <param name="Since">Nothing older; null for everything.</param>
/// <param name="Timestamps">Each line begins with its time.</param>
/// <param name="Follow">Goes on with what is written later, until the container has ended.</param>
public sealed record LogQuery(long? TailLines, DateTimeOffset? Since, bool Timestamps, bool Follow, bool Nanoseconds = false);

/// <summary>
/// Reads the log of one container instance over its rotated files, oldest first, and follows it across rotations.
/// </summary>
sealed class LogReader(string path, TimeProvider time)
{
    // A tail is kept in memory while it is found.
    const long MaxTail = 100_000;
    static readonly TimeSpan FollowEvery = TimeSpan.FromMilliseconds(100);

    /// <summary>The text as it is to be shown, in pieces.</summary>
    /// <param name="query">What is wanted.</param>
    /// <param name="hasEnded">Says whether the container has ended: a followed log then ends with its last line.</param>
    /// <param name="cancel">Ends the reading.</param>
    /// <exception cref="FileNotFoundException">There is no such log.</exception>
    public async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(LogQuery query, Func<bool> hasEnded, [EnumeratorCancellation] CancellationToken cancel)
    {
        using RotatedFiles files = new(path);
        if (!files.OpenNewer())
            throw new FileNotFoundException("the container has no log yet");
        LogText text = new(query);
        foreach (var line in Tail(Since(files.Unread(), query), query))
        {
            cancel.ThrowIfCancellationRequested();
            yield return text.Show(line);
        }

        while (query.Follow)
        {
            var ended = hasEnded();
            var rotated = files.OpenNewer();
            foreach (var line in Since(files.Unread(), query))
                yield return text.Show(line);
            if (ended)
                yield break;
            if (!rotated)
                await Task.Delay(FollowEvery, time, cancel);
        }
    }

    static IEnumerable<CriLine> Since(IEnumerable<CriLine> lines, LogQuery query) => query.Since is { } since ? lines.Where(line => line.Time >= since) : lines;

    static IEnumerable<CriLine> Tail(IEnumerable<CriLine> lines, LogQuery query)
    {
        if (query.TailLines is not { } count)
            return lines;
        var limit = Math.Clamp(count, 0, MaxTail);
        Queue<CriLine> kept = new();
        long whole = 0;
        foreach (var line in lines)
        {
            kept.Enqueue(line);
            whole += line.EndsLine ? 1 : 0;
            while (whole > limit || (limit == 0 && kept.Count > 0))
                whole -= kept.Dequeue().EndsLine ? 1 : 0;
        }

        return kept;
    }
}

/// <summary>
/// Turns records into text: a line in several records is put together again, its time stands before its first.
/// </summary>
sealed class LogText(LogQuery query)
{
    bool _within;

    public ReadOnlyMemory<byte> Show(CriLine line)
    {
        var stamp = query.Timestamps && !_within ? line.Time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fffffff", CultureInfo.InvariantCulture) + (query.Nanoseconds ? "00Z " : "Z ") : "";
        _within = !line.EndsLine;
        var text = new byte[stamp.Length + line.Text.Length + (line.EndsLine ? 1 : 0)];
        Encoding.ASCII.GetBytes(stamp, text);
        line.Text.CopyTo(text.AsMemory(stamp.Length));
        if (line.EndsLine)
            text[^1] = (byte)'\n';
        return text;
    }
}
