using System.CommandLine;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Diagnosis;
using Orchestrator.Cli.Output;
using Orchestrator.Contracts;
using Orchestrator.Diagnosis;
using Orchestrator.Model.Pods;

namespace Orchestrator.Cli.Commands.Troubleshooting;

/// <summary><c>orch why</c>: what is wrong with an object, down to the cause; for a pod, also its scheduling.</summary>
static class WhyCommand
{
    public static Command Create(SharedOptions shared)
    {
        var targets = new Argument<string[]>("kind/name")
        {
            Description = "pod/web-1, deployment/web, ingress/shop, node/n1",
            Arity = ArgumentArity.OneOrMore,
        };
        ObjectNames.Complete(targets, shared);
        var command = new Command("why", "Explain what is wrong with an object, down to the cause.") { targets };
        command.SetAction(async (parsed, token) =>
        {
            var named = Target.ReadNamed(parsed.GetValue(targets)!, "explain"); // one or more
            using var cluster = shared.Connect(parsed);
            var query = new Query(shared.Namespace(parsed), "");
            var investigation = await Investigation.LoadAsync(cluster, query.Namespace, await ServerMeasurements.ReadAsync(cluster, query.Namespace, token), token);
            foreach (var target in named)
            {
                var resource = investigation.View.Find(target.KeyIn(query.Namespace))
                    ?? (await query.FindAsync(cluster, target, token))[0];
                if (resource is Pod pod && !await ShowSchedulingAsync(cluster, investigation, pod, token)) continue;
                var findings = await investigation.ExplainAsync(resource, token);
                Console.Write(findings.Length > 0 ? string.Concat(findings.Select(FindingText.Tree)) : $"{target}: no problem found\n");
            }

            if (investigation.View.Hidden is { Count: > 0 } hidden)
                await Console.Error.WriteLineAsync($"Not checked, for lack of permission: {string.Join(", ", hidden)}");
            foreach (var line in FindingText.Unknown(investigation.Diagnoser)) await Console.Error.WriteLineAsync($"Unknown: {line}");
            return 0;
        });
        return command;
    }

    /// <returns>Whether the pod has a node. Otherwise all is said.</returns>
    static async Task<bool> ShowSchedulingAsync(
        ClusterConnection cluster, Investigation investigation, Pod pod, CancellationToken token)
    {
        var request = new WhyRequest { Namespace = pod.Namespace, Pod = pod.Name };
        Show(pod.Name, await cluster.AskPlannerAsync(
            client => client.WhyAsync(request, cancellationToken: token).ResponseAsync));
        if (pod.Spec.NodeName is not null) return true;
        foreach (var cause in investigation.Diagnoser.Explain(pod)?.Causes ?? [])
            Console.Write($"\n{FindingText.Tree(cause)}");
        return false;
    }

    static void Show(string pod, WhyReply reply)
    {
        Console.WriteLine($"pod/{pod}: {reply.Summary}");
        if (reply.Refusals.Count > 0)
        {
            Console.WriteLine();
            Console.Write(TextTable.Text(["NODE", "RULE", "BECAUSE"], [.. reply.Refusals.Select(each => (IReadOnlyList<string>)[each.Node, each.Rule, each.Detail])]));
        }

        if (reply.Remedies.Count > 0)
        {
            Console.WriteLine("\nAny one of these would make it schedulable:");
            foreach (var each in reply.Remedies) Console.WriteLine($"  {each.Change}  (then it goes to {each.Node})");
        }
        else if (reply.Refusals.Count > 0) Console.WriteLine("\nNo single change that was tried makes it schedulable.");
    }
}
