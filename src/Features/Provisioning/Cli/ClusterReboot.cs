using Orchestrator.Cli.Connection;
using Orchestrator.Provisioning;

namespace Orchestrator.Cli.Commands.Administration.Hosts;

/// <summary>Carries out the plan of <c>orch cluster reboot</c>. Its progress is kept in the cluster, so any workstation can resume.</summary>
sealed class ClusterReboot(ClusterRun run, RebootPolicy policy)
{
    public async Task RunAsync(Inventory inventory, IReadOnlyList<string> only)
    {
        var unfinished = inventory.Cluster is null ? [] : await run.Admin.ReadUnfinishedRebootsAsync();
        var plan = RebootPlanner.Of(inventory, policy, only, unfinished);
        if (!run.Approve(plan))
            return;
        foreach (var step in plan.Steps)
            unfinished.TryAdd(step.Host.Name, step.Host.Facts.BootId);
        await SaveAsync();
        await run.InTurnAsync(
            plan.Steps,
            async step =>
            {
                var host = step.Host;
                var before = step.Kind == StepKind.Reboot ? await RebootAsync(inventory, host) : null;
                await run.HealthyAsync(host, gate: cluster => HealthGates.OfSession(cluster, before, host));
                await CordonAsync(inventory, host, false);
                await run.AfterRestartAsync(host, before);
                if (before is null)
                    await run.GateAsync(run.DegradedWorkload);
                unfinished.Remove(host.Name);
                await SaveAsync();
            },
            host =>
                $"To give up: `orch uncordon {host.Name}` if the reboot has cordoned it, and `orch delete configmap {ClusterAdmin.Reboots.Name} -n {ClusterAdmin.Reboots.Namespace}`."
        );
        run.Print($"Rebooted {string.Join(", ", plan.Steps.Select(step => step.Host.Name))}.");

        Task SaveAsync() => run.RetryAsync(() => run.Admin.SaveUnfinishedRebootsAsync(unfinished));
    }

    /// <returns>The cluster before the drain.</returns>
    async Task<ClusterFacts> RebootAsync(Inventory inventory, Host host)
    {
        await run.BeforeRestartAsync(
            inventory,
            host,
            checkWorkloads: !RebootPolicy.HasCordoned(await run.GateAsync(_ => null), host)
        );
        var before = await run.GateAsync(cluster => policy.BudgetGate(cluster, host));
        await CordonAsync(inventory, host, true);
        var cordoned = await run.GateAsync(_ => null);
        if (policy.DataLoss(cordoned, host) is { } loss)
            throw new CliException(loss);
        if (policy.Drains && RebootPolicy.HasStandbyElsewhere(cordoned, host))
            await run.Admin.SwitchVolumesAsync(host.Name, run.Timeout);
        if (policy.Leaving(cordoned, host).ToList() is [_, ..] pods)
            await run.Admin.EvictAsync(host.Name, pods, run.Timeout);

        // Again, because a drain takes time and spends budgets.
        await run.WaitAsync(
            async () =>
            {
                var cluster = await run.Admin.ReadAsync();
                return HealthGates.OfOtherServers(cluster, host) ?? policy.BudgetGate(cluster, host);
            },
            run.Settle
        );
        var bootId = (await run.Hosts.InspectAsync(host.Spec)).BootId;
        run.Print($"{host.Name}: rebooting");
        await run.Hosts.RebootAsync(host);
        await run.WaitAsync(async () =>
            (await run.Hosts.InspectAsync(host.Spec)).BootId == bootId ? "its boot id has not changed" : null
        );
        return before;
    }

    Task CordonAsync(Inventory inventory, Host host, bool cordon) =>
        inventory.Cluster?.FindNode(host.Name) is null
            ? Task.CompletedTask
            : run.RetryAsync(() => run.Admin.CordonAsync(host.Name, cordon));
}
