using System.Text;
using System.Text.Json.Nodes;
using Grpc.Core;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Dashboard.Hosting;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Telemetry;

namespace Orchestrator.Cli.Dashboard.Views;

/// <summary>The last lines of a time range from all matching pods, also from removed ones.</summary>
static class ArchivedLogs
{
    const int MaxTailLines = 10_000;

    /// <summary>As in the live log.</summary>
    const int MaxLineBytes = 10_000;

    /// <summary>Sends the lines in batches, oldest first. Only the last message is <c>done</c>.</summary>
    public static async Task SearchAsync(ClusterConnection cluster, BrowserCall call)
    {
        var search = new LogSearch
        {
            Scope = new LogScope
            {
                Namespace = call.Text("namespace"),
                Kind = call.Text("kind"),
                Name = call.Text("name"),
            },
            Range = TimeWindow.Of(call).ToMessage(),
            Pattern = call.Text("pattern"),
            Tail = (int)Math.Max(1, call.Number("tail", MaxTailLines)), // 0 would ask for all
        };
        using var logs = await cluster.SearchLogsAsync(search, call.Token);
        await foreach (var batch in logs.ResponseStream.ReadAllAsync(call.Token))
        {
            if (batch.Entries.Count + batch.Gaps.Count > 0)
                await call.SendAsync(Message(batch, done: false));
        }

        await call.SendAsync(Message(new LogBatch(), done: true));
    }

    static JsonObject Message(LogBatch batch, bool done) =>
        new()
        {
            ["lines"] = batch.Entries.Select(entry => Line(entry, batch.Sources[entry.Source])).ToJson(),

            // The page converts these times, because through an SSH tunnel its zone is not this machine's.
            ["gaps"] = batch.Gaps.Select(gap => LogGapText.Of(gap, time => $"{time.UtcDateTime:s}Z")).ToJson(),
            ["done"] = done,
        };

    static JsonObject Line(LogEntry entry, LogSource source) =>
        new()
        {
            ["time"] = entry.Nanoseconds / 1_000_000,
            ["pod"] = source.Pod,
            ["container"] = source.Container,
            ["run"] = source.Instance,
            ["text"] =
                entry.Text.Length > MaxLineBytes
                    ? Encoding.UTF8.GetString(entry.Text.Span[..MaxLineBytes]) + "…"
                    : Encoding.UTF8.GetString(entry.Text.Span),
        };
}
