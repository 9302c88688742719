using static System.Net.WebUtility;

namespace Orchestrator.Gameday;

/// <summary>One HTML page with the checks, and events, availability and memory on one time axis. Pure.</summary>
sealed class Report(Timeline timeline, double seconds)
{
    const int Width = 1000;

    public string Html(int seed, IReadOnlyDictionary<string, List<string>> violations) =>
        $$"""
            <!doctype html>
            <html lang="en"><meta charset="utf-8"><title>Game day, seed {{seed}}</title>
            <style>
              body { font: 14px system-ui, sans-serif; margin: 2rem auto; max-width: 1240px }
              th { text-align: right; font-weight: normal; padding-right: 1em; white-space: nowrap }
              svg { display: block; background: #f1f3f5; font-size: 11px } li { white-space: pre-wrap }
            </style>
            <h1>Game day, seed {{seed}}: {{(violations.Values.Any(each => each.Count > 0) ? "failed" : "passed")}}</h1>
            {{string.Concat(violations.Select(each => List(each.Key, each.Value)))}}
            <h2>Timeline</h2>
            <p>In seconds since {{timeline.Origin:u}}. Point at a bar for its details.
            <table>{{string.Concat(Rows())}}</table>
            {{List(
                "Events",
                timeline.Accidents.Concat(timeline.Operations).Concat(timeline.Crashes).OrderBy(each => each.Start)
            )}}
            {{List("Outages", Invariants.Outages(timeline))}}
            {{List("Alerts", timeline.Alerts.Values.OrderBy(each => each.Start))}}
            </html>
            """;

    IEnumerable<string> Rows()
    {
        var ticks = Enumerable.Range(0, (int)seconds / 120 + 1).Select(each => each * 120);
        yield return Row("", ticks.Select(each => $"<text x='{X(each):0}' y='14'>|{each}</text>"));
        foreach (var (entries, color) in new[] { (timeline.Accidents, "#e8590c"), (timeline.Operations, "#1c7ed6") })
        foreach (var kind in entries.GroupBy(each => each.Name.Split(' ')[0]))
            yield return Bars(kind.Key, kind, color);
        foreach (var client in timeline.Requests.GroupBy(each => each.Name))
        {
            var failed = client.Where(each => each.Error is not null).ToList();
            yield return Bars($"{client.Key}: {failed.Count} of {client.Count()} failed", failed, "#c92a2a");
        }

        yield return Bars(
            "orch status names a problem",
            timeline.Statuses.Where(each => each.Error is not null),
            "#5f3dc4"
        );
        yield return Bars("an alert fires", timeline.Alerts.Values, "#5f3dc4");
        foreach (var machine in timeline.Memory.GroupBy(each => each.Machine))
        {
            var peak = machine.Max(each => each.Mebibytes);
            var points = machine.Select(each => $"{X(each.Time):0.#},{60 - 56 * each.Mebibytes / peak:0.#} ");
            yield return Row(
                $"{machine.Key}: RSS, 0 to {peak:0} MiB",
                [$"<polyline fill='none' stroke='#2b8a3e' points='{string.Concat(points)}'/>"],
                height: 60
            );
        }
    }

    double X(double time) => Width * Math.Min(time, seconds) / seconds;

    string Bars(string label, IEnumerable<Entry> entries, string color) =>
        Row(
            label,
            entries.Select(each =>
                $"<rect x='{X(each.Start):0.#}' width='{Math.Max(2, X(each.End) - X(each.Start)):0.#}' height='20' fill='{color}'>"
                + $"<title>{HtmlEncode($"{each}")}</title></rect>"
            )
        );

    static string Row(string label, IEnumerable<string> shapes, int height = 20) =>
        $"<tr><th>{HtmlEncode(label)}<td><svg width='{Width}' height='{height}'>{string.Concat(shapes)}</svg>\n";

    static string List(string title, IEnumerable<object> items)
    {
        var lines = items.Select(each => $"<li>{HtmlEncode($"{each}")}\n").ToList();
        return $"<details><summary>{HtmlEncode(title)}: {lines.Count}</summary><ul>{string.Concat(lines)}</ul></details>";
    }
}
