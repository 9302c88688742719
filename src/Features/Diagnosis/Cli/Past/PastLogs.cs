using System.CommandLine;
using System.CommandLine.Invocation;
using Orchestrator.Cli.Connection;
using Orchestrator.Contracts;

namespace Orchestrator.Cli.Commands.Troubleshooting.Past;

/// <summary>Gives <c>orch logs</c> its options <c>--history</c> and <c>--purge</c>.</summary>
static class PastLogs
{
    public static void AddTo(Command logs, SharedOptions shared)
    {
        var live = (AsynchronousCommandLineAction)logs.Action!; // the command has set it
        LogHistoryOptions history = new();
        Option<bool> purge = new("--purge")
        {
            Description =
                "delete all that these pods have logged so far, on every node; namespace/NAME for all of its pods",
        };
        foreach (var option in history.All.Append(purge))
            logs.Options.Add(option);
        logs.SetAction(
            (parsed, token) =>
                parsed.GetValue(purge) ? PurgeAsync(parsed, token)
                : history.IsWanted(parsed) ? SearchAsync(parsed, token)
                : live.InvokeAsync(parsed, token)
        );

        async Task<int> PurgeAsync(ParseResult parsed, CancellationToken token)
        {
            LogHistoryOptions.Reject(
                parsed,
                purge.Name,
                [
                    .. Named(
                        "--container",
                        "--prefix",
                        "--follow",
                        "--previous",
                        "--removed",
                        "--timestamps",
                        "--tail",
                        "--since"
                    ),
                    .. history.All[1..],
                ]
            );
            if ((parsed.GetValue<string>("pod") ?? parsed.GetValue<string>("--selector")) is null or "")
                throw new CliException("name the pod, workload or namespace/NAME to purge, or choose pods with -l");
            using var cluster = shared.Connect(parsed);
            return await LogHistory.PurgeAsync(cluster, ScopeOf(parsed), token);
        }

        async Task<int> SearchAsync(ParseResult parsed, CancellationToken token)
        {
            LogHistoryOptions.Reject(parsed, "--history", Named("--follow", "--previous", "--removed"));
            var search = history.Search(
                parsed,
                ScopeOf(parsed),
                parsed.GetValue<string>("--since"),
                parsed.GetValue<long?>("--tail")
            );
            search.Container = parsed.GetValue<string>("--container") ?? "";
            var isBare =
                parsed.GetResult(Named("--prefix")[0]) is { Implicit: false } && !parsed.GetValue<bool>("--prefix");
            using var cluster = shared.Connect(parsed);
            return await LogHistory.ShowAsync(
                cluster,
                search,
                source => isBare ? "" : $"[pod/{source.Pod}/{source.Container}] ",
                parsed.GetValue<bool>("--timestamps"),
                token
            );
        }

        LogScope ScopeOf(ParseResult parsed) =>
            LogHistoryOptions.Scope(
                shared.Namespace(parsed),
                parsed.GetValue<string>("pod"),
                parsed.GetValue<string>("--selector")
            );

        Option[] Named(params string[] names) =>
            [.. names.Select(name => logs.Options.Single(option => option.Name == name))];
    }
}
