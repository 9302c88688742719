using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace Orchestrator.ApiServer.Expressions;

/// <summary>Timestamps and durations.</summary>
static partial class TimeFunctions
{
    const long Second = 1_000_000_000,
        Minute = 60 * Second,
        Hour = 60 * Minute;

    /// <summary>No meaningful timestamp or duration is longer.</summary>
    const int MaxLength = 128;

    static readonly string[] Parts =
    [
        "FullYear",
        "Month",
        "Date",
        "DayOfMonth",
        "DayOfWeek",
        "DayOfYear",
        "Hours",
        "Minutes",
        "Seconds",
        "Milliseconds",
    ];

    public static IEnumerable<Overload> All() =>
        [
            new("timestamp(string) timestamp", a => ParseTimestamp(a.Text(0)) ?? throw NotA("timestamp")),
            new("timestamp(int) timestamp", ScalarOperations.Of("timestamp(a)")),
            new("timestamp(timestamp) timestamp", a => a[0]),
            new("duration(string) duration", a => ParseDuration(a.Text(0)) ?? throw NotA("duration")),
            new("duration(duration) duration", a => a[0]),
            new("int(timestamp) int", a => a.Get<Timestamp>(0).Seconds),
            new("int(duration) int", a => Whole(a, 1)),
            new("string(timestamp) string", a => Format(a.Get<Timestamp>(0))),
            new("string(duration) string", a => Format(a.Get<Duration>(0))),
            new("+(timestamp, duration) timestamp", ScalarOperations.Of("a + b")),
            new("+(duration, timestamp) timestamp", ScalarOperations.Of("b + a")),
            new("+(duration, duration) duration", ScalarOperations.Of("a + b")),
            new("-(timestamp, duration) timestamp", ScalarOperations.Of("a - b")),
            new("-(timestamp, timestamp) duration", ScalarOperations.Of("a - b")),
            new("-(duration, duration) duration", ScalarOperations.Of("a - b")),
            new(".getHours(duration) int", a => Whole(a, Hour)),
            new(".getMinutes(duration) int", a => Whole(a, Minute)),
            new(".getSeconds(duration) int", a => Whole(a, Second)),
            new(".getMilliseconds(duration) int", a => Whole(a, Second / 1000)),
            .. Parts.Select(part => new Overload(
                $".get{part}(timestamp) int",
                ScalarOperations.Of($"a.get{part}('+00:00')")
            )),
            .. Parts.Select(part => new Overload(
                $".get{part}(timestamp, string) int",
                ScalarOperations.Of($"a.get{part}(b)")
            )),
        ];

    /// <summary>RFC 3339; null for anything else.</summary>
    public static Timestamp? ParseTimestamp(string text)
    {
        try
        {
            return text.Length > MaxLength ? null : Timestamp.Parser.ParseJson(JsonValue.Create(text).ToJsonString());
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    /// <summary>Go's syntax; null for anything else. The package's parser takes exponential time on some strings.</summary>
    /// <param name="withDays">Also days and weeks, as in OpenAPI's format.</param>
    public static Duration? ParseDuration(string text, bool withDays = false)
    {
        if (text.Length > MaxLength || DurationText().Match(text) is not { Success: true } match)
            return null;
        decimal nanos = 0;
        foreach (var (amount, unit) in match.Groups[1].Captures.Zip(match.Groups[2].Captures))
        {
            var scale = unit.Value switch
            {
                "ns" => 1,
                "us" or "µs" or "μs" => 1000,
                "ms" => Second / 1000,
                "s" => Second,
                "m" => Minute,
                "h" => Hour,
                "d" when withDays => 24 * Hour,
                "w" when withDays => 7 * 24 * Hour,
                _ => 0,
            };
            if (
                scale == 0
                || !decimal.TryParse(amount.Value, CultureInfo.InvariantCulture, out var count)
                || count > (long.MaxValue - nanos) / scale
            )
                return null;
            nanos += count * scale;
        }

        var (seconds, rest) = Math.DivRem((long)(text[0] == '-' ? -nanos : nanos), Second);
        return new Duration { Seconds = seconds, Nanos = (int)rest };
    }

    public static string Format(Duration duration) => $"{Nanos(duration) / Second:0.#########}s";

    public static string Format(Timestamp time) =>
        $"{DateTimeOffset.FromUnixTimeSeconds(time.Seconds):s}{(decimal)time.Nanos / Second:.#########}Z";

    static decimal Nanos(Duration duration) => (decimal)duration.Seconds * Second + duration.Nanos;

    static long Whole(Arguments a, long unit) => long.CreateSaturating(Nanos(a.Get<Duration>(0)) / unit);

    static CelException NotA(string type) => new($"type conversion error from 'string' to '{type}'");

    [GeneratedRegex(@"^[-+]?(?:0|(?>([0-9.]+)([^0-9.]+))+)\z")]
    private static partial Regex DurationText();
}
