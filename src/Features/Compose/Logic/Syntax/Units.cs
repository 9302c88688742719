using System.Globalization;
using System.Text.RegularExpressions;

namespace Orchestrator.Compose.Syntax;

/// <summary>Durations and byte sizes. Source: Compose specification, "Specifying durations" and "byte values".</summary>
static partial class Units
{
    /// <summary>About 30 years, which still fits the 32 bits of Kubernetes' fields.</summary>
    const decimal MaxSeconds = 1_000_000_000;

    /// <summary>The seconds of <c>1m30s</c>; null if it is no duration.</summary>
    public static decimal? Seconds(string text)
    {
        if (text == "0")
            return 0;
        if (Duration().Match(text) is not { Success: true } match)
            return null;
        var seconds = match
            .Groups["number"]
            .Captures.Zip(match.Groups["unit"].Captures)
            .Sum(part => Number(part.First.Value) * SecondsOfUnit(part.Second.Value));
        return seconds <= MaxSeconds ? seconds : null;
    }

    /// <summary>A duration as Compose prints it.</summary>
    public static string DurationText(decimal seconds)
    {
        var (hours, minutes) = (decimal.Floor(seconds / 3600), decimal.Floor(seconds / 60) % 60);
        FormattableString text = seconds switch
        {
            > 0 and < 0.001m => $"{seconds * 1_000_000:0.###}µs",
            > 0 and < 1 => $"{seconds * 1000:0.######}ms",
            < 60 => $"{seconds:0.#########}s",
            < 3600 => $"{minutes:0}m{seconds % 60:0.#########}s",
            _ => (FormattableString)$"{hours:0}h{minutes:0}m{seconds % 60:0.#########}s",
        };
        return FormattableString.Invariant(text);
    }

    /// <summary>The bytes of <c>512m</c> or <c>1.5GB</c>, in powers of 1024; null if it is no size.</summary>
    public static long? Bytes(string text)
    {
        if (text == "-1")
            return -1;
        if (Size().Match(text.ToLowerInvariant()) is not { Success: true } match)
            return null;
        var power = match.Groups["unit"].Value is [var unit] ? "kmgt".IndexOf(unit, StringComparison.Ordinal) + 1 : 0;
        var bytes = Number(match.Groups["number"].Value) * (1L << (10 * power));
        return bytes <= long.MaxValue ? (long)bytes : null;
    }

    static decimal Number(string text) => decimal.Parse(text, CultureInfo.InvariantCulture);

    static decimal SecondsOfUnit(string unit) =>
        unit switch
        {
            "ns" => 1e-9m,
            "us" or "µs" => 1e-6m,
            "ms" => 1e-3m,
            "s" => 1,
            "m" => 60,
            "h" => 3600,
            "d" => 86400,
            _ => 604800,
        };

    [GeneratedRegex(@"^((?<number>[0-9]{1,15}(\.[0-9]{1,9})?|\.[0-9]{1,9})(?<unit>ns|us|µs|ms|s|m|h|d|w)){1,8}\z")]
    private static partial Regex Duration();

    [GeneratedRegex(@"^(?<number>[0-9]{1,15}(\.[0-9]{1,9})?) ?((?<unit>[kmgt])(ib|b)?|b)?\z")]
    private static partial Regex Size();
}
