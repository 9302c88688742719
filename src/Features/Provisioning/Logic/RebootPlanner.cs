namespace Orchestrator.Provisioning;

/// <summary>Plans <c>orch cluster reboot</c>.</summary>
public static class RebootPlanner
{
    /// <param name="only">Names of hosts; none for all, or for the rest of an unfinished run.</param>
    /// <param name="unfinished">The hosts that an earlier run did not finish, with their boot ids at its start.</param>
    public static Plan Of(
        Inventory inventory,
        RebootPolicy policy,
        IReadOnlyList<string> only,
        IReadOnlyDictionary<string, string> unfinished
    )
    {
        List<string> problems = [.. inventory.Problems(), .. inventory.SelectionProblems(only)];
        if (inventory.Cluster is not { } cluster)
            return new(
                [],
                [.. problems.DefaultIfEmpty("the cluster does not respond; `orch cluster up` starts it")],
                []
            );
        List<string> warnings = [.. inventory.SkippedWarnings()];
        if (
            only.Count == 0
            && inventory.Members.Select(host => host.Name).Where(unfinished.ContainsKey).ToList() is [_, ..] rest
        )
        {
            only = rest;
            warnings.Add("continuing an unfinished reboot; the other hosts are not rebooted");
        }

        List<PlanStep> steps = [];
        foreach (
            var host in inventory
                .InRollingOrder(only)
                .OrderBy(host =>
                    (!HasRebooted(host), !RebootPolicy.HasCordoned(cluster, host), inventory.IsHealthy(host))
                )
        )
        {
            if (HasRebooted(host))
            {
                steps.Add(new(StepKind.Verify, host, "has rebooted; return it to service"));
                continue;
            }

            var node = cluster.FindNode(host.Name);
            var keepsCordon = node is { Spec.Unschedulable: true } && !RebootPolicy.HasCordoned(cluster, host);
            steps.Add(
                new(
                    StepKind.Reboot,
                    host,
                    node is null
                        ? "reboot"
                        : $"{(policy.Drains ? "drain" : "cordon")}, reboot, {(keepsCordon ? "keep its cordon" : "uncordon")}"
                )
            );
            if (!host.Facts.IsEnabled)
                problems.Add(host.Problem("orchd would not start after the reboot; run `orch cluster up` first"));
            if (policy.DataLoss(cluster, host) is { } loss)
                problems.Add(host.Problem(loss));
            if (policy.BudgetGate(cluster, host) is { } budget)
                warnings.Add($"{host.Name} will wait while {budget}");
            warnings.AddRange(policy.Warnings(cluster, host));
        }

        warnings.AddRange(HealthGates.RestartWarnings(cluster, [.. steps.Select(step => step.Host)], podsStay: false));
        if (
            steps.Exists(step =>
                step.Host.Spec.Roles.Contains(HostSpec.Ingress) && step.Host.Facts.Config["vip"] is null
            )
        )
            warnings.Add(
                "an ingress is down while its machine reboots; clients need `vip` or a load balancer to reach another"
            );
        return new(steps, problems, warnings);

        bool HasRebooted(Host host) => unfinished.TryGetValue(host.Name, out var bootId) && bootId != host.Facts.BootId;
    }
}
