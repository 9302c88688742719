using Orchestrator.Provisioning;

namespace Orchestrator.Cli.Commands.Administration.Hosts;

/// <summary>Carries out the plan of <c>orch cluster up</c>.</summary>
sealed class ClusterUp(ClusterRun run, PackageSet? packages)
{
    public async Task RunAsync(Inventory inventory, bool dryRun)
    {
        var plan = UpPlanner.Of(inventory, packages);
        run.Approve(plan);
        if (dryRun)
            return;

        // Every host passes its checks before any is configured.
        var preparations = plan.Steps.Where(step => step.Kind <= StepKind.Check).ToList();
        await run.ForEachAsync(preparations.GroupBy(step => step.Host), steps => steps.Key.Name, PrepareAsync);
        await run.InTurnAsync(plan.Steps.Except(preparations), step => ApplyAsync(inventory, step));
        if (inventory.Cluster is null && inventory.Servers.Any())
        {
            await run.ConnectAsync(inventory.Servers);
            await RunAsync(await run.InspectAsync(), dryRun);
        }
        else
            run.Admin.SaveContext(await run.GateAsync(_ => null));
    }

    async Task PrepareAsync(IEnumerable<PlanStep> steps)
    {
        foreach (var step in steps)
        {
            run.Print(step);
            if (step.Config is not { } config)
                await run.Hosts.InstallAsync(step.Host, packages!); // planned only with them
            else
            {
                foreach (var warning in await run.Hosts.CheckAsync(step.Host, config))
                    run.Print($"{step.Host.Name}: {warning}");
            }
        }
    }

    async Task ApplyAsync(Inventory inventory, PlanStep step)
    {
        var config = step.Config ?? step.Host.Facts.Config;
        var host = step.Host with { Facts = step.Host.Facts with { Config = config } };
        string? token = null;
        switch (step.Kind)
        {
            case StepKind.Create:
                await ConfigureAsync();
                // At once, since the context keeps a later run from creating another cluster.
                run.Admin.SaveContext(await run.ConnectAsync([host]));
                await run.HealthyAsync(host);
                break;
            case StepKind.Join:
                if (host.Spec.IsServer)
                    await run.GateAsync(cluster => HealthGates.OfOtherServers(cluster, host));
                await run.RetryAsync(async () => token = await run.Admin.CreateTokenAsync(host.Spec.MainRole));
                await ConfigureAsync();
                await run.HealthyAsync(host);
                break;
            case StepKind.Reconfigure:
                var before = await run.BeforeRestartAsync(inventory, host, checkWorkloads: false);
                await ConfigureAsync();
                await run.AfterRestartAsync(host, before);
                break;
            case StepKind.Verify:
                if (inventory.Cluster is null)
                    await run.ConnectAsync(inventory.Servers);
                await run.HealthyAsync(host);
                break;
            default:
                await ConfigureAsync();
                break;
        }

        Task ConfigureAsync() =>
            run.Hosts.ConfigureAsync(host, config, token, restart: step.Kind != StepKind.WriteConfig);
    }
}
