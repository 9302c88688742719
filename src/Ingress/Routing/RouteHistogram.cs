using System.Collections.Concurrent;
using System.Globalization;
using Orchestrator.Contracts;

namespace Orchestrator.Ingress.Routing;

/// <summary>The durations of one route's requests, by status.</summary>
sealed class RouteHistogram
{
    /// <summary>A backend can send any of a thousand. Further ones count for their class, as 400 or 500.</summary>
    public const int MaxStatuses = 32;

    static readonly double[] Buckets =
    [
        0.005,
        0.01,
        0.025,
        0.05,
        0.1,
        0.25,
        0.5,
        1,
        2.5,
        5,
        10,
        double.PositiveInfinity,
    ];

    /// <summary>A count for each bucket, and then the sum in ticks.</summary>
    readonly ConcurrentDictionary<int, long[]> _series = new(concurrencyLevel: 1, capacity: 1);

    public void Record(int status, TimeSpan duration)
    {
        if (!_series.TryGetValue(status, out var series))
            series = _series.GetOrAdd(_series.Count < MaxStatuses ? status : status / 100 * 100, static _ =>
                new long[Buckets.Length + 1]
            );
        var bucket = 0;
        while (duration.TotalSeconds > Buckets[bucket])
            bucket++;
        Interlocked.Increment(ref series[bucket]);
        Interlocked.Add(ref series[^1], duration.Ticks);
    }

    /// <param name="openMetrics">That format writes a bound of 1 as 1.0, which older scrapers store as it is.</param>
    public IEnumerable<MetricSample> Samples((string, string?)[] route, bool openMetrics = false)
    {
        foreach (var (status, series) in _series)
        {
            (string, string?)[] labels = [.. route, ("status", $"{status}")];
            long count = 0;
            foreach (var (index, bound) in Buckets.Index())
            {
                var text = double.IsFinite(bound)
                    ? bound.ToString(openMetrics ? "0.0##" : null, CultureInfo.InvariantCulture)
                    : "+Inf";
                yield return new(count += series[index], [.. labels, ("le", text)], Suffix: "_bucket");
            }

            yield return new(TimeSpan.FromTicks(series[^1]).TotalSeconds, labels, Suffix: "_sum");
            yield return new(count, labels, Suffix: "_count");
        }
    }
}
