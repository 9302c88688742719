using System.CommandLine;
using Orchestrator.Cli.Output;
using Orchestrator.Contracts;

namespace Orchestrator.Cli.Commands;

/// <summary><c>orch scale</c>: how many pods a deployment or a StatefulSet keeps.</summary>
static class ScaleCommand
{
    public static Command Create(SharedOptions shared)
    {
        var targets = new Argument<string[]>("kind/name") { Description = "deployment/web, or deployment web", Arity = ArgumentArity.OneOrMore };
        var replicas = new Option<int>("--replicas") { Description = "the desired number of replicas", Required = true };
        var current = new Option<int?>("--current-replicas") { Description = "precondition: the current number of replicas" };
        ObjectNames.Complete(targets, shared);
        var command = new Command("scale", "Set the number of replicas of a workload.") { targets, replicas, current };
        command.SetAction(async (parsed, token) =>
        {
            var wanted = Target.ReadNamed(parsed.GetValue(targets)!, "scale"); // one or more
            using var cluster = shared.Connect(parsed);
            return await Failures.EachAsync(wanted, async target =>
            {
                var request = new ScaleRequest
                {
                    Kind = target.Kind.StorageName,
                    Namespace = shared.Namespace(parsed),
                    Name = target.Name!, // looked at above
                    Replicas = parsed.GetValue(replicas),
                    RequestId = Guid.NewGuid().ToString("N"),
                };
                if (parsed.GetValue(current) is { } present) request.CurrentReplicas = present;
                await cluster.AskAsync(client => client.ScaleAsync(request, cancellationToken: token).WithWarningsAsync(new Warnings().Print));
                Console.WriteLine($"{target.Kind.Singular}/{target.Name} scaled");
            });
        });
        return command;
    }
}
