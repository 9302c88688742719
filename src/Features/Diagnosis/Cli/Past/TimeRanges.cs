using System.CommandLine;
using System.Globalization;
using Orchestrator.Cli.Connection;
using Orchestrator.Contracts;
using Orchestrator.Model.History;

namespace Orchestrator.Cli.Commands.Troubleshooting.Past;

/// <summary>Reads --since and --until, and shows times, in this machine's zone.</summary>
static class TimeRanges
{
    const string Forms = "an age (90m, 3d), a time of day (14:05) or a date and time (2026-03-01T14:05)";

    public static Option<string> Since(string description) =>
        new("--since") { Description = $"{description}: {Forms}" };

    public static Option<string> Until() => new("--until") { Description = $"the end of the time range: {Forms}" };

    /// <exception cref="CliException">One is no time, or they are in the wrong order.</exception>
    public static TimeRange Read(string? since, string? until)
    {
        var now = TimeProvider.System.GetLocalNow();
        TimeRange range = new()
        {
            SinceMilliseconds = Read("--since", since, now),
            UntilMilliseconds = Read("--until", until, now),
        };
        if (range.SinceMilliseconds > now.ToUnixTimeMilliseconds())
            throw new CliException($"--since {since} is in the future");
        return until is null || range.UntilMilliseconds > range.SinceMilliseconds
            ? range
            : throw new CliException($"--until {until} must be later than --since {since}");
    }

    public static string Text(long unixMilliseconds) => Text(DateTimeOffset.FromUnixTimeMilliseconds(unixMilliseconds));

    /// <summary>In a form that both options take.</summary>
    public static string Text(DateTimeOffset time) =>
        time.ToLocalTime().ToString("yyyy-MM-dd'T'HH:mm:ss", CultureInfo.InvariantCulture);

    static long Read(string option, string? text, DateTimeOffset now) =>
        text is null ? 0
        : PointInTime.TryParse(text, now)?.Time is { } time ? long.Max(1, time.ToUnixTimeMilliseconds())
        : throw new CliException($"invalid value {option} {text}; use {Forms}");
}
