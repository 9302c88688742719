using Orchestrator.Cli.Connection;
using Orchestrator.Model.Events;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Tables;

namespace Orchestrator.Cli.Output;

/// <summary>Events for <c>orch get</c> and <c>orch describe</c>.</summary>
static class EventList
{
    /// <summary>Events with the oldest first. Objects of other kinds keep their order.</summary>
    public static IReadOnlyList<Resource> ByTime(IEnumerable<Resource> resources) =>
        [.. resources.OrderBy(each => EventView.Of(each)?.LastSeen)];

    /// <summary>The section of a description; empty if the object has no Events.</summary>
    public static async Task<string> SectionAsync(
        ClusterConnection cluster,
        Resource resource,
        DateTimeOffset now,
        CancellationToken token
    )
    {
        var query = new Query(resource.Namespace, "") { Fields = Query.FieldIs("involvedObject.name", resource.Name) };
        var events = await query.FindIfServedAsync(cluster, KnownKinds.Of(TransientKinds.Event), token);
        var rows = ByTime(events)
            .Select(EventView.Of)
            .OfType<EventView>()
            .Where(each => each.IsAbout(resource))
            .Select(each =>
                (IReadOnlyList<string>)
                    [
                        "  " + each.Type,
                        each.Reason,
                        Age(each, now),
                        each.Component,
                        each.Message.ReplaceLineEndings(" "),
                    ]
            )
            .ToList();
        return rows.Count == 0
            ? ""
            : "Events:\n" + TextTable.Text(["  TYPE", "REASON", "AGE", "FROM", "MESSAGE"], rows);
    }

    static string Age(EventView seen, DateTimeOffset now)
    {
        return seen.Count > 1
            ? $"{Since(seen.LastSeen)} (x{seen.Count} over {Since(seen.FirstSeen)})"
            : Since(seen.LastSeen);

        string Since(DateTimeOffset? time) => time is { } known ? Durations.Text(now - known) : "<unknown>";
    }
}
