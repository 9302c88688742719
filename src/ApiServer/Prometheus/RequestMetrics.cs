using System.Collections.Concurrent;
using System.Globalization;
using Microsoft.AspNetCore.Http;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiServer.Access;
using Orchestrator.Contracts;

namespace Orchestrator.ApiServer.Prometheus;

/// <summary>Counts the requests of the Kubernetes API under kube-apiserver's labels.</summary>
sealed class RequestMetrics(TimeProvider clock)
{
    /// <summary>In seconds. They include the bounds that published SLO rules select.</summary>
    static readonly double[] Buckets =
    [
        0.005,
        0.025,
        0.05,
        0.1,
        0.2,
        0.4,
        1,
        2,
        5,
        10,
        30,
        60,
        double.PositiveInfinity,
    ];

    readonly ConcurrentDictionary<RequestKind, Series> _series = [];
    ResourceRegistry? _served;

    public IEnumerable<MetricSample> Totals =>
        Collect(
            (kind, series) =>
                series.Codes.Select(code => new MetricSample(code.Value, [.. kind.Labels, ("code", $"{code.Key}")]))
        );

    public IEnumerable<MetricSample> Durations =>
        Collect(
            (kind, series) =>
                kind.IsLongRunning
                    ? []
                    :
                    [
                        .. Buckets.Zip(series.AtMost, (bound, count) =>
                            new MetricSample(count, [.. kind.Labels, ("le", Text(bound))], Suffix: "_bucket")
                        ),
                        new(series.Seconds, kind.Labels, Suffix: "_sum"),
                        new(series.AtMost[^1], kind.Labels, Suffix: "_count"),
                    ]
        );

    public IEnumerable<MetricSample> LongRunning =>
        Collect((kind, series) => kind.IsLongRunning ? [new(series.Active, kind.Labels)] : []);

    public IEnumerable<MetricSample> InFlight =>
        from reads in (bool[])[true, false]
        select new MetricSample(
            _series
                .Where(each => !each.Key.IsLongRunning && reads == each.Key.Verb is "GET" or "LIST")
                .Sum(each => each.Value.Active),
            [("request_kind", reads ? "readOnly" : "mutating")]
        );

    /// <summary>Drops the series of resources that are no longer served, as after the deletion of a CRD.</summary>
    public void Retain(ResourceRegistry served)
    {
        if (ReferenceEquals(_served, served))
            return;
        _served = served;
        foreach (var (kind, _) in _series)
        {
            if (served.FindByPlural($"{kind.Group}/{kind.Version}".TrimStart('/'), kind.Resource) is null)
                _series.TryRemove(kind, out _);
        }
    }

    public void Track(HttpContext http, RequestKind kind)
    {
        var began = clock.GetTimestamp();
        var series = _series.GetOrAdd(kind, _ => new());
        lock (series)
            series.Active++;
        http.Response.OnCompleted(() =>
        {
            var (code, duration) = (http.Response.StatusCode, clock.GetElapsedTime(began));
            lock (series)
            {
                series.Active--;
                series.Codes[code] = series.Codes.GetValueOrDefault(code) + 1;
                series.Seconds += duration.TotalSeconds;
                for (var i = 0; i < Buckets.Length; i++)
                    series.AtMost[i] += duration.TotalSeconds <= Buckets[i] ? 1 : 0;
            }

            return Task.CompletedTask;
        });
    }

    static string Text(double bound) => double.IsFinite(bound) ? bound.ToString(CultureInfo.InvariantCulture) : "+Inf";

    IEnumerable<MetricSample> Collect(Func<RequestKind, Series, IEnumerable<MetricSample>> samples) =>
        _series.SelectMany(each =>
        {
            lock (each.Value)
                return samples(each.Key, each.Value).ToList();
        });

    sealed class Series
    {
        public int Active { get; set; }

        public double Seconds { get; set; }

        public Dictionary<int, long> Codes { get; } = [];

        public long[] AtMost { get; } = new long[Buckets.Length];
    }
}

/// <summary>Only for resources that are served, so that no client can add series at will.</summary>
readonly record struct RequestKind(
    string Verb,
    string Group,
    string Version,
    string Resource,
    string Subresource,
    string Scope,
    bool IsLongRunning
)
{
    public static RequestKind Of(
        HttpRequest request,
        ResourceDefinition kind,
        RequestAttributes access,
        bool isLongRunning
    )
    {
        var verb = access.Verb switch
        {
            "list" => "LIST",
            "watch" => "WATCH",
            _ when isLongRunning => "CONNECT",
            "create" => "POST",
            "update" => "PUT",
            "patch" => request.ContentType?.Contains("apply-patch", StringComparison.Ordinal) == true
                ? "APPLY"
                : "PATCH",
            "delete" or "deletecollection" => "DELETE",
            _ => "GET",
        };
        var scope =
            access.Name.Length > 0 || verb == "POST" ? "resource"
            : access.Namespace.Length > 0 ? "namespace"
            : "cluster";
        return new(verb, kind.Group, kind.Version, kind.Plural, access.Subresource, scope, isLongRunning);
    }

    public (string, string?)[] Labels =>
        [
            ("component", "apiserver"),
            ("group", Group),
            ("resource", Resource),
            ("scope", Scope),
            ("subresource", Subresource),
            ("verb", Verb),
            ("version", Version),
        ];
}
