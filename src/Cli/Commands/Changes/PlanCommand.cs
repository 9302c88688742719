using System.CommandLine;
using System.Text;
using Google.Protobuf;
using Orchestrator.Cli.Commands.Nodes;
using Orchestrator.Contracts;

namespace Orchestrator.Cli.Commands.Changes;

/// <summary><c>orch plan</c>: what an apply, a drain, a loss or new nodes would lead to, with the exact nodes. Changes nothing.</summary>
static class PlanCommand
{
    public static Command Create(SharedOptions shared)
    {
        var files = new Option<string[]>("--filename", "-f") { Description = "a file, a directory, or - for standard input; repeatable" };
        var recursive = new Option<bool>("--recursive", "-R") { Description = "read directories recursively" };
        var exitCode = DiffStatus.Option();
        var command = new Command("plan", "Preview the effects of a change, without making it.") { files, recursive, exitCode, Drain(shared), Lose(shared), Add(shared) };
        command.SetAction((parsed, token) => DiffStatus.OfAsync(parsed.GetValue(exitCode), async () =>
        {
            if (parsed.GetValue(files) is not { Length: > 0 } named) throw new Connection.CliException("name manifests with -f, or one of drain, lose and add");
            if (await OfFilesAsync(shared, parsed, named, parsed.GetValue(recursive), token) is not var (reply, objects)) return null;
            Show(reply);
            if (objects.Count == 0) return false; // there is nothing to carry out
            PlanFiles.Write(reply.Id, objects);
            Console.WriteLine($"\nTo apply it: orch apply --plan {reply.Id}");
            return reply.Changes.Count > 0;
        }));
        return command;
    }

    /// <summary>What it would lead to if manifests were applied, and their objects; null when they are wrong, which has been said.</summary>
    public static async Task<(PlanReply Reply, IReadOnlyList<byte[]> Objects)?> OfFilesAsync(SharedOptions shared, ParseResult parsed, string[] files, bool recursive, CancellationToken token)
    {
        if (await ManifestFiles.CheckedAsync(files, recursive, shared, parsed, token) is not { } set) return null;
        var objects = set.Objects.Select(each => Encoding.UTF8.GetBytes(each.Written.ToJsonString())).ToList();
        if (objects.Count == 0) return (new PlanReply(), objects); // all of it is left out, which has been said
        var request = new PlanRequest { Objects = new PlanObjects() };
        request.Objects.Objects.AddRange(objects.Select(each => ByteString.CopyFrom(each)));
        return (await AskAsync(shared, parsed, request, token), objects);
    }

    static Command Drain(SharedOptions shared)
    {
        var node = new Argument<string>("node") { Description = "a node's name" };
        var volumes = DrainCommand.MoveVolumesOption();
        var command = new Command("drain", "Preview draining a node.") { node, volumes };
        command.SetAction(async (parsed, token) =>
        {
            var name = parsed.GetValue(node)!; // required
            var reply = await AskAsync(shared, parsed, new PlanRequest { Drain = name }, token);
            using var cluster = shared.Connect(parsed);
            var hasMoves = false;
            foreach (var care in CliModules.All.OfType<IVolumeCare>())
            {
                var moves = await care.PlanMovesAsync(cluster, name, "", force: true, copies: parsed.GetValue(volumes), token);
                moves.Show();
                hasMoves |= !moves.IsEmpty;
                foreach (var pod in reply.Pods.Where(moves.Restarts).ToList()) reply.Pods.Remove(pod);
            }

            if (!hasMoves || reply.Changes.Count + reply.Pods.Count > 0) Show(reply);
            return 0;
        });
        return command;
    }

    static Command Lose(SharedOptions shared) => Supposing(shared, "lose", "label", "a label of the failed nodes, such as zone=a", "Preview the failure of nodes.", static word => new PlanRequest { Lose = word });

    static Command Add(SharedOptions shared) => Supposing(shared, "add", "nodes", "such as 2x4c8g: two nodes of 4 cores and 8 GiB", "Preview adding nodes.", static word => new PlanRequest { Add = word });

    static Command Supposing(SharedOptions shared, string name, string argument, string means, string description, Func<string, PlanRequest> request)
    {
        var word = new Argument<string>(argument) { Description = means };
        var command = new Command(name, description) { word };
        command.SetAction(async (parsed, token) =>
        {
            Show(await AskAsync(shared, parsed, request(parsed.GetValue(word)!), token)); // required
            return 0;
        });
        return command;
    }

    static async Task<PlanReply> AskAsync(SharedOptions shared, ParseResult parsed, PlanRequest request, CancellationToken token)
    {
        using var cluster = shared.Connect(parsed);
        return await cluster.AskPlannerAsync(client => client.PlanAsync(request, cancellationToken: token).ResponseAsync);
    }

    public static void ShowChanges(PlanReply reply)
    {
        foreach (var change in reply.Changes)
            Console.WriteLine(change.Path.Length == 0 ? $"+ {change.Object} {change.After}" : $"~ {change.Object} {change.Path}: {Said(change.Before)} -> {Said(change.After)}");
        foreach (var effect in reply.DataEffects) Console.Error.WriteLine($"warning: {effect}");
    }

    static void Show(PlanReply reply)
    {
        ShowChanges(reply);
        foreach (var group in reply.Pods.GroupBy(pod => (pod.Outcome, pod.Namespace, pod.Pod, pod.Node, pod.Reason)))
        {
            var (outcome, @namespace, pod, node, reason) = group.Key;
            var times = group.Count() > 1 ? $"{group.Count()} x " : "";
            var name = $"{times}pod {@namespace}/{pod}";
            Console.WriteLine(outcome switch
            {
                PodOutcome.Types.Outcome.Placed => $"+ {name} on {node}",
                PodOutcome.Types.Outcome.Removed => node.Length > 0 ? $"- {name} on {node}" : $"- {name}",
                PodOutcome.Types.Outcome.Preempted => $"- {name} on {node}, preempted by a pod of higher priority",
                PodOutcome.Types.Outcome.Waiting => $"? {name} would wait: {reason}",
            });
        }

        if (reply.Incomplete) Console.Error.WriteLine("Warning: the change takes more steps than a plan follows; more pods are affected than are listed");
        if (reply.Changes.Count == 0 && reply.Pods.Count == 0) Console.WriteLine("Nothing would change.");
    }

    static string Said(string text) => text.Length == 0 ? "nothing" : text;
}
