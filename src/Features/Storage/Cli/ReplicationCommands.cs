using System.CommandLine;
using System.Globalization;
using Orchestrator.Contracts;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Model.Tables;

namespace Orchestrator.Cli.Commands.Nodes.Volumes;

/// <summary><c>orch volume replicate</c> and <c>promote</c>. Both create a VolumeMove.</summary>
static class ReplicationCommands
{
    public static Command Replicate(SharedOptions shared)
    {
        var (claim, force, detach) = (VolumeCommand.Claim(), VolumeCommand.Force(), VolumeCommand.Detach());
        var dryRun = DryRun.Option("check the conversion, print its size, and change nothing");
        Command command = new(
            "replicate",
            "Give a claim an asynchronous standby on another node. Its pods restart once, and their other claims are converted too."
        )
        {
            claim,
            force,
            detach,
            dryRun,
        };
        command.SetAction(
            async (parsed, token) =>
            {
                using var cluster = shared.Connect(parsed);
                var @namespace = shared.Namespace(parsed);
                VolumeMoveSpec spec = new()
                {
                    ClaimName = VolumeCommand.ClaimName(parsed.GetValue(claim)),
                    Force = parsed.GetValue(force),
                    Replicate = true,
                };
                var plan = await MoveCommand.PlanAsync(cluster, @namespace, spec, token);
                if (parsed.GetValue(dryRun))
                    MoveCommand.Show(@namespace, plan);
                else
                    await MoveCommand.RunAsync(cluster, @namespace, spec, parsed.GetValue(detach), token);
                return 0;
            }
        );
        return command;
    }

    public static Command Promote(SharedOptions shared)
    {
        var (claim, force, detach) = (VolumeCommand.Claim(), VolumeCommand.Force(), VolumeCommand.Detach());
        Option<bool> isOff = new("--machine-is-off")
        {
            Description = "confirm that the claim's silent node runs nothing; needed for pods without a fence",
        };
        var (dryRun, yes) = (DryRun.Option("only show which data would be used"), DataPrompt.RequiredOption());
        Command command = new(
            "promote",
            "Switch a replicated claim to its standby. If its node is lost, so are the last writes."
        )
        {
            claim,
            isOff,
            force,
            detach,
            dryRun,
            yes,
        };
        command.SetAction(
            async (parsed, token) =>
            {
                using var cluster = shared.Connect(parsed);
                var (@namespace, isTrial) = (shared.Namespace(parsed), parsed.GetValue(dryRun));
                VolumeMoveSpec spec = new()
                {
                    ClaimName = VolumeCommand.ClaimName(parsed.GetValue(claim)),
                    Force = parsed.GetValue(force),
                    Promote = new() { DataTime = DateTimeOffset.UnixEpoch, MachineIsOff = parsed.GetValue(isOff) },
                };
                var plan = await MoveCommand.PlanAsync(cluster, @namespace, spec, token);
                MoveCommand.Show(@namespace, plan);
                DateTimeOffset? time =
                    plan.DataUnixMilliseconds > 0
                        ? DateTimeOffset.FromUnixTimeMilliseconds(plan.DataUnixMilliseconds)
                        : null;
                Console.WriteLine(
                    time is { } data
                        ? $"The standby has the data of {TimeText(data)}, {Durations.Text(TimeProvider.System.GetUtcNow() - data)} ago."
                        : $"Node {plan.SourceNode} is ready, so the standby gets all its data first."
                );
                DataPrompt.Confirm([.. plan.Warnings, .. time is null ? [] : (string[])[Loss(plan)]], yes: true);
                if (isTrial)
                    return 0;
                if (time is null)
                    DataPrompt.Ask(parsed.GetValue(yes));
                else
                    DataPrompt.Require(parsed.GetValue(yes));
                spec = spec with { Promote = time is null ? new() : spec.Promote with { DataTime = time } };
                await MoveCommand.RunAsync(cluster, @namespace, spec, parsed.GetValue(detach), token);
                return 0;
            }
        );
        return command;
    }

    public static string TimeText(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    static string Loss(PlanMoveReply plan) =>
        $"{VolumeAnnotations.DataWarning}the pods lose later writes, which stay in the old volume on {plan.SourceNode} if its disk survives";
}
