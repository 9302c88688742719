using System.CommandLine;
using System.Text.Json.Nodes;
using Orchestrator.Cli.Output;
using Orchestrator.Contracts;

namespace Orchestrator.Cli.Commands.Applications.Images;

/// <summary><c>orch image rm</c> and <c>orch image prune</c>.</summary>
static class RemoveCommands
{
    public static Command Remove(SharedOptions shared)
    {
        var names = new Argument<string[]>("name")
        {
            Description = "web:1 for a tag; web@sha256:... for an image with all its tags",
            Arity = ArgumentArity.OneOrMore,
        };
        var force = new Option<bool>("--force", "-f")
        {
            Description = "also if a pod, a workload or a revision needs it",
        };
        var command = new Command("rm", "Remove images from the cluster's registry.") { names, force };
        command.SetAction(
            async (parsed, token) =>
            {
                using var cluster = shared.Connect(parsed);
                return await Failures.EachAsync(parsed.GetRequiredValue(names), async name =>
                {
                    RemoveImageRequest request = new() { Name = name, Force = parsed.GetValue(force) };
                    Print(
                        await cluster.CallRegistryAsync(client =>
                            client.RemoveAsync(request, cancellationToken: token)
                        ),
                        ""
                    );
                });
            }
        );
        return command;
    }

    public static Command Prune(SharedOptions shared)
    {
        var all = new Option<bool>("--all", "-a") { Description = "also tagged images that nothing needs" };
        var history = new Option<bool>("--ignore-history") { Description = "also what only `orch rollback` needs" };
        var unfinished = new Option<bool>("--unfinished")
        {
            Description = "also remove the blobs of unfinished pushes; pushes in progress fail",
        };
        var dryRun = DryRun.Option("only show what would be removed");
        var output = RegistryCalls.OutputOption("json or yaml in place of text");
        var command = new Command("prune", "Remove the untagged images that no pod, revision or rollback needs.")
        {
            all,
            history,
            unfinished,
            dryRun,
            output,
        };
        command.SetAction(
            async (parsed, token) =>
            {
                using var cluster = shared.Connect(parsed);
                PruneImagesRequest request = new()
                {
                    All = parsed.GetValue(all),
                    IgnoreHistory = parsed.GetValue(history),
                    Unfinished = parsed.GetValue(unfinished),
                    DryRun = parsed.GetValue(dryRun),
                };
                var reply = await cluster.CallRegistryAsync(client =>
                    client.PruneAsync(request, cancellationToken: token)
                );
                if (parsed.GetValue(output) is { } format)
                {
                    RegistryCalls.Print(ToJson(reply), format);
                    return 0;
                }

                Print(reply, request.DryRun ? " (dry run)" : "");
                if (reply.HistoryBytes > 0)
                    Console.WriteLine(
                        $"kept {ProgressDisplay.Size(reply.HistoryBytes)} for `orch rollback`; "
                            + "--ignore-history removes that"
                    );
                if (reply.UnfinishedBytes > 0)
                    Console.WriteLine(
                        $"kept {ProgressDisplay.Size(reply.UnfinishedBytes)} for unfinished pushes; "
                            + "--unfinished removes that"
                    );
                return 0;
            }
        );
        return command;
    }

    static void Print(PruneImagesReply reply, string suffix)
    {
        foreach (var name in reply.Untagged)
            Console.WriteLine($"{name} untagged{suffix}");
        foreach (var name in reply.Deleted)
            Console.WriteLine($"{name} deleted{suffix}");
        if (reply.Untagged.Count == 0 || reply.Deleted.Count > 0)
            Console.WriteLine($"freed {ProgressDisplay.Size(reply.FreedBytes)}{suffix}");
    }

    static JsonObject ToJson(PruneImagesReply reply) =>
        new()
        {
            ["untagged"] = new JsonArray([.. reply.Untagged.Select(name => (JsonNode)name)]),
            ["deleted"] = new JsonArray([.. reply.Deleted.Select(name => (JsonNode)name)]),
            ["freedBytes"] = reply.FreedBytes,
            ["historyBytes"] = reply.HistoryBytes,
            ["unfinishedBytes"] = reply.UnfinishedBytes,
        };
}
