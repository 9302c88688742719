using static Orchestrator.Contracts.LogGap.Types;

namespace Orchestrator.Contracts.Telemetry;

/// <summary>Describes a gap in a log search, for the command line and the dashboard.</summary>
public static class LogGapText
{
    /// <param name="format">Formats a time in the reader's zone.</param>
    public static string Of(LogGap gap, Func<DateTimeOffset, string> format)
    {
        var (from, to) = (Time(gap.FromMilliseconds), Time(gap.ToMilliseconds));
        var lines = (from, to) switch
        {
            (null, null) => "lines",
            (null, _) => $"lines before {to}",
            (_, null) => $"lines after {from}",
            _ => $"lines from {from} to {to}",
        };
        var text = gap.Reason switch
        {
            Reason.Unreachable => $"it did not respond, so its {lines} are missing",
            Reason.Expired => $"{lines} have expired",
            Reason.SizeLimit => $"{lines} were evicted at the size limit",
            Reason.DiskPressure => $"{lines} were dropped to free disk space",
            Reason.Damaged => $"{lines} are in a damaged file",
            Reason.Purged => $"{lines} were purged",
            Reason.Rotated => $"{lines} may be missing, because the log rotated faster than it was archived",
            Reason.NotSaved => $"{lines} could not be archived",
            Reason.NodeRemoved => $"it was removed from the cluster, with its {lines}",
            Reason.Disabled => "it keeps no log history, so only the logs of its current pods were searched",
            Reason.NotStarted => $"{lines} may be missing, because it kept no log history yet",
            _ => $"{lines} are missing", // from a later release
        };
        return (gap.Node is "" ? "" : $"node {gap.Node}: ") + text + (gap.Detail is "" ? "" : $" ({gap.Detail})");

        string? Time(long milliseconds) =>
            milliseconds > 0 ? format(DateTimeOffset.FromUnixTimeMilliseconds(milliseconds)) : null;
    }
}
