using System.CommandLine;
using Orchestrator.Cli.Connection;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Telemetry;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Cli.Commands.Troubleshooting.Past;

/// <summary>The options by which <c>orch logs</c> and <c>orch compose logs</c> search the history.</summary>
sealed class LogHistoryOptions
{
    static readonly string[] Kinds =
    [
        Pod.KindName,
        Deployment.KindName,
        ReplicaSet.KindName,
        ReplicationController.KindName,
        StatefulSet.KindName,
        DaemonSet.KindName,
        Job.KindName,
        CronJob.KindName,
    ];

    readonly Option<bool> _history = new("--history")
    {
        Description = "merge the logs of all pods, also of removed ones; --since then takes a time too",
    };

    readonly Option<string> _until = TimeRanges.Until();

    readonly Option<string> _grep = new("--grep") { Description = "only lines that match a regular expression" };

    public LogHistoryOptions()
    {
        _until.Description += "; implies --history";
        _grep.Description += "; implies --history";
    }

    public Option[] All => [_history, _until, _grep];

    /// <param name="target">Null for all pods of the namespace.</param>
    /// <exception cref="CliException">The target has no pods.</exception>
    public static LogScope Scope(string @namespace, string? target, string? selector)
    {
        LogScope scope = new() { Namespace = @namespace, Selector = selector ?? "" };
        if (target is null)
            return scope;
        var named = Target.ReadNamed(target.Contains('/') ? [target] : [Pod.KindName, target], "logs")[0];
        var kind = named.Kind.StorageName;
        if (kind == Namespace.KindName)
            scope.Namespace = named.Name;
        else if (Kinds.Contains(kind) || kind.Contains('.'))
            (scope.Kind, scope.Name) = (kind, named.Name);
        else
            throw new CliException($"{named} has no pods of its own; name a workload, or choose pods with -l");
        return scope;
    }

    /// <exception cref="CliException">One of the options was given.</exception>
    public static void Reject(ParseResult parsed, string mode, params Option[] options)
    {
        if (options.FirstOrDefault(option => parsed.GetResult(option) is { Implicit: false }) is { } given)
            throw new CliException($"{given.Name} can't be combined with {mode}");
    }

    public bool IsWanted(ParseResult parsed) =>
        parsed.GetValue(_history) || parsed.GetValue(_until) is not null || parsed.GetValue(_grep) is not null;

    /// <param name="tail">Null or negative for all lines.</param>
    public LogSearch Search(ParseResult parsed, LogScope scope, string? since, long? tail) =>
        new()
        {
            Scope = scope,
            Range = TimeRanges.Read(since, parsed.GetValue(_until)),
            Pattern = parsed.GetValue(_grep) ?? "",
            Tail = tail switch
            {
                null or < 0 => 0,
                > 0 and <= LogBatcher.MaxTail => (int)tail,
                _ => throw new CliException($"with --history, --tail must be from 1 to {LogBatcher.MaxTail}"),
            },
        };
}
