using System.Globalization;
using System.Text;

namespace Orchestrator.NodeAgent.Logs.History;

/// <summary>A record in CRI's logging format, without a copy of its text.</summary>
readonly ref struct CriRecord(long nanoseconds, bool isError, bool endsLine, ReadOnlySpan<byte> text)
{
    public long Nanoseconds { get; } = nanoseconds;

    public bool IsError { get; } = isError;

    public bool EndsLine { get; } = endsLine;

    public ReadOnlySpan<byte> Text { get; } = text;
}

/// <summary>Parses records without allocating. It parses each minute once, since most records share theirs.</summary>
sealed class CriParser
{
    /// <summary>2016-10-06T00:17:</summary>
    const int MinuteBytes = 17;

    const int MaxTimeBytes = 40;

    readonly byte[] _minute = new byte[MinuteBytes];
    long _minuteNanoseconds = -1;

    /// <param name="line">Without its newline.</param>
    /// <returns>False if it is no record, such as the torn end of a crash.</returns>
    public bool TryParse(ReadOnlySpan<byte> line, out CriRecord record)
    {
        record = default;
        var space = line.IndexOf((byte)' ');
        if (space is <= MinuteBytes or > MaxTimeBytes || TimeOf(line[..space]) is not (>= 0 and var time))
            return false;
        var rest = line[(space + 1)..];
        var isError = rest.StartsWith("stderr "u8);
        if (!isError && !rest.StartsWith("stdout "u8))
            return false;
        if (rest[7..] is not ([(byte)'F' or (byte)'P'] or [(byte)'F' or (byte)'P', (byte)' ', ..]))
            return false;
        record = new(time, isError, rest[7] == 'F', rest[int.Min(9, rest.Length)..]);
        return true;
    }

    /// <returns>Negative if it is no time.</returns>
    long TimeOf(ReadOnlySpan<byte> text)
    {
        if (text[^1] != 'Z') // containerd writes the machine's zone
            return ParseAny(Encoding.ASCII.GetString(text));
        if (!text.StartsWith(_minute))
        {
            text[..MinuteBytes].CopyTo(_minute);
            _minuteNanoseconds = ParseAny($"{Encoding.ASCII.GetString(_minute)}00Z");
        }

        var seconds = text[MinuteBytes..^1];
        if (_minuteNanoseconds < 0 || seconds is not ([_, _] or [_, _, (byte)'.', ..]) || seconds.Length > 12)
            return -1;
        long nanoseconds = 0;
        for (var i = 0; i < 12; i++)
        {
            if (i == 2)
                continue;
            var digit = i < seconds.Length ? (uint)(seconds[i] - '0') : 0;
            if (digit > 9)
                return -1;
            nanoseconds = (nanoseconds * 10) + digit;
        }

        return _minuteNanoseconds + nanoseconds;
    }

    static long ParseAny(string text) =>
        DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
        && time.Year is >= 1970 and < 2262
            ? (time - DateTimeOffset.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick
            : -1;
}
