using Orchestrator.Model.Values;

namespace Orchestrator.NodeAgent.SelfTests;

/// <summary>Tells a log flood from the times of the last two rotations, so that no line has to be counted.</summary>
static class LogRate
{
    /// <summary>At this rate the files that are kept hold less than a minute.</summary>
    const long FloodBytesPerSecond = 1 << 20;

    /// <returns>Null unless the log floods.</returns>
    public static string? Flood(string log, DateTimeOffset now)
    {
        FileInfo last = new($"{log}.1"),
            before = new($"{log}.2");
        if (!last.Exists || !before.Exists)
            return null;
        var (period, age) = (last.LastWriteTimeUtc - before.LastWriteTimeUtc, now.UtcDateTime - last.LastWriteTimeUtc);
        var rate = (long)(last.Length / double.Max(0.001, double.Max(period.TotalSeconds, age.TotalSeconds)));
        return rate >= FloodBytesPerSecond ? $"it writes {ByteSize.Text(rate)} a second" : null;
    }
}
