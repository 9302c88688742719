using System.CommandLine;

namespace Orchestrator.Cli.Commands.Nodes;

/// <summary><c>orch drain</c>: empties nodes without anybody missing a pod: each is replaced elsewhere before it goes, within the disruption budgets.</summary>
static class DrainCommand
{
    public static Option<bool> MoveVolumesOption() => new("--move-volumes") { Description = "also move the node's volumes, so that their pods can run elsewhere" };

    public static Command Create(SharedOptions shared)
    {
        var nodes = new Argument<string[]>("node") { Description = "node names", Arity = ArgumentArity.OneOrMore };
        var daemons = new Option<bool>("--ignore-daemonsets") { Description = "ignore DaemonSet-managed pods" };
        var data = new Option<bool>("--delete-emptydir-data") { Description = "also evict pods with emptyDir volumes, whose data is lost" };
        var force = new Option<bool>("--force") { Description = "also evict pods without a controller, which are not recreated" };
        var selector = new Option<string>("--pod-selector") { Description = "only pods that match this label selector" };
        var timeout = new Option<string>("--timeout") { Description = "timeout; 0 waits indefinitely" };
        var dryRun = DryRun.Option("show what would be done; `orch plan drain` shows where the pods would go");
        var volumes = MoveVolumesOption();
        var yes = DataPrompt.Option();
        var command = new Command("drain", "Drain nodes: each pod is replaced elsewhere before it is evicted.") { nodes, daemons, data, volumes, force, selector, timeout, dryRun, yes };
        command.SetAction(async (parsed, token) =>
        {
            using var cluster = shared.Connect(parsed);
            var drain = new Drain(cluster)
            {
                IgnoreDaemonSets = parsed.GetValue(daemons),
                DeleteEmptyDirData = parsed.GetValue(data),
                MoveVolumes = parsed.GetValue(volumes),
                Force = parsed.GetValue(force),
                Selector = parsed.GetValue(selector) ?? "",
                Patience = parsed.GetValue(timeout) is { } text ? Spans.Read(text) : TimeSpan.Zero,
                Asks = !parsed.GetValue(yes),
                DryRun = parsed.GetValue(dryRun),
            };
            await drain.RunAsync(parsed.GetValue(nodes)!, token); // one or more
            return 0;
        });
        return command;
    }
}
