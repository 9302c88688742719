using Orchestrator.Cli.Connection;
using Orchestrator.Provisioning;

namespace Orchestrator.Cli.Commands.Administration.Hosts;

/// <summary>Carries out the plan of <c>orch cluster upgrade</c>.</summary>
/// <param name="command">How to run it again, without the packages.</param>
sealed class ClusterUpgrade(ClusterRun run, PackageSet packages, string command)
{
    readonly List<Host> _touched = [];

    public bool Rollback { get; init; }

    /// <summary>Null takes none.</summary>
    public string? BackupPath { get; init; }

    public async Task RunAsync(Inventory inventory, IReadOnlyList<string> only)
    {
        var plan = UpgradePlanner.Of(inventory, packages, only, Rollback);
        ClusterRun.Reject(plan.Problems);
        var backup = plan.Steps.Any(step => step.Kind == StepKind.Upgrade) ? BackupPath : null;
        if (backup is not null && inventory.Cluster is null)
            throw new CliException(
                "a cluster that is down can't be backed up; start it with `orch cluster up`, or add --skip-backup"
            );
        if (backup is not null)
            run.Print($"The cluster is first backed up to {backup}.");
        if (!run.Approve(plan))
            return;
        if (backup is not null)
            await run.Admin.BackUpAsync(backup);
        await run.InTurnAsync(
            plan.Steps,
            step => ApplyAsync(inventory, step),
            _ => Rollback ? "" : UpgradePlanner.WayBack(inventory, _touched, packages.Version, command)
        );
        run.Print(
            $"Version {packages.Version} runs on {string.Join(", ", plan.Steps.Select(step => step.Host.Name))}."
        );
    }

    async Task ApplyAsync(Inventory inventory, PlanStep step)
    {
        var host = step.Host;
        if (step.Kind == StepKind.Verify)
        {
            await run.AfterRestartAsync(host, before: null);
            return;
        }

        var before = await run.BeforeRestartAsync(inventory, host, checkWorkloads: !Rollback);
        _touched.Add(host);
        var version = await run.Hosts.InstallAsync(host, packages, Rollback);
        var after = await run.AfterRestartAsync(host, before, version);
        if (before is not null && !Rollback && HealthGates.OfRestarts(after, before, host) is { } restart)
            throw new CliException(restart);
    }
}
