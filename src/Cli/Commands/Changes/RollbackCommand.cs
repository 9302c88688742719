using System.CommandLine;
using Orchestrator.Cli.Connection;
using Orchestrator.Contracts;

namespace Orchestrator.Cli.Commands.Changes;

/// <summary><c>orch rollback</c>: makes an object, or all of a namespace, what they were.</summary>
static class RollbackCommand
{
    public static Command Create(SharedOptions shared)
    {
        var targets = new Argument<string[]>("kind/name") { Description = "deployment/web (default: everything in the namespace of -n)", Arity = ArgumentArity.ZeroOrMore };
        var to = Moments.Option("--to", "the point in time to roll back to", required: true);
        var dry = DryRun.Option("only show what would be done");
        var yes = DataPrompt.Option();
        ObjectNames.Complete(targets, shared);
        var command = new Command("rollback", "Roll objects back to a point in time.") { targets, to, dry, yes };
        command.SetAction(async (parsed, token) =>
        {
            var words = parsed.GetValue(targets) ?? [];
            if (words.Length == 0 && shared.GivenNamespace(parsed) is null)
                throw new CliException("name what to roll back: an object, such as deployment/web, or a whole namespace with -n");
            var wanted = words.Length == 0 ? null : Target.Read(words);
            if (wanted is { Count: > 1 }) throw new CliException("roll back one object, or a whole namespace with -n");
            var request = new RollbackRequest
            {
                AnyKind = true,
                To = Moments.Read(parsed, to),
                Namespace = shared.Namespace(parsed),
                Kind = wanted?[0].Kind.StorageName ?? "",
                Name = wanted is null ? "" : wanted[0].Name ?? throw new CliException($"name the {wanted[0].Kind.Singular} to roll back, such as {wanted[0].Kind.Singular}/web"),
                DryRun = parsed.GetValue(dry),
                RequestId = Guid.NewGuid().ToString("N"),
            };
            using var cluster = shared.Connect(parsed);
            Warnings warnings = new();
            if (!request.DryRun && Confirmation.IsNeeded(parsed.GetValue(yes)))
            {
                var trial = await cluster.AskAsync(client => client.RollbackAsync(new(request) { DryRun = true, RequestId = "" }, cancellationToken: token).ResponseAsync);
                DataPrompt.Confirm(DataPrompt.Losses(trial.DataEffects), yes: false, warnings);
            }

            var reply = await cluster.AskAsync(client => client.RollbackAsync(request, cancellationToken: token).WithWarningsAsync(warnings.Print));
            foreach (var step in reply.Objects) Show(step, request.DryRun);
            foreach (var tool in reply.Objects.Select(ToolOf).OfType<DeployTool>()) warnings.Print(tool.RollbackWarning);
            var losses = DataPrompt.Losses(reply.DataEffects);
            losses.ForEach(warnings.Print);
            foreach (var effect in reply.DataEffects.Except(losses)) await Console.Error.WriteLineAsync(effect);
            if (reply.Objects.Count == 0) Console.WriteLine($"nothing differs from revision {reply.ToRevision}");
            else if (!request.DryRun) Console.WriteLine($"rolled back to revision {reply.ToRevision}, as revision {reply.Revision}");
            return 0;
        });
        return command;
    }

    // Only the live object tells: the tool of a deleted one may have been uninstalled.
    static DeployTool? ToolOf(RolledBackObject step) =>
        step is { Action: not RolledBackObject.Types.Action.Left, Before: { } live } ? DeployTool.Of(live.ToResource()) : null;

    static void Show(RolledBackObject step, bool dry)
    {
        var message = step.After ?? step.Before;
        var action = step.Action switch
        {
            RolledBackObject.Types.Action.Configured => "configured",
            RolledBackObject.Types.Action.Created => "created",
            RolledBackObject.Types.Action.Deleted => "deleted",
            RolledBackObject.Types.Action.Left => $"skipped: {step.Warning}",
            _ => "changed",
        };
        Console.WriteLine($"{KnownKinds.NameOf(message.Kind, message.Name)} {action}{(dry ? " (dry run)" : "")}");
        if (!dry || step.Before is null || step.After is null) return;
        foreach (var line in FieldChanges.Between(step.Before.ToResource(), step.After.ToResource(), withStatus: false)) Console.WriteLine($"    {line}");
    }
}
