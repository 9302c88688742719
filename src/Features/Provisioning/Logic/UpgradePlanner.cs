namespace Orchestrator.Provisioning;

/// <summary>Plans <c>orch cluster upgrade</c>, and its rollback while one server still has the earlier version.</summary>
public static class UpgradePlanner
{
    const string Restore =
        "the only way back is `orchd server restore` of the backup from before the upgrade (docs/upgrading.md)";

    /// <param name="only">Names of hosts; none for all.</param>
    public static Plan Of(Inventory inventory, PackageSet packages, IReadOnlyList<string> only, bool rollback)
    {
        var version = packages.Version;
        var ordered = inventory.InRollingOrder(only);

        // A host where an earlier run failed comes first: no other is touched while it is down.
        var hosts = (rollback ? ordered.OrderBy(host => host.Spec.IsServer) : ordered)
            .OrderBy(inventory.IsHealthy)
            .ToList();
        var changing = hosts.FindAll(host => !host.Has(version));
        List<string> problems =
        [
            .. inventory.Problems(),
            .. inventory.SelectionProblems(only),
            .. changing.SelectMany(packages.ProblemsFor),
        ];
        problems.AddRange(
            from server in inventory.Cluster?.Servers ?? []
            where inventory.Servers.All(host => host.Name != server.Name)
            select $"the server {server.Name} must be in the file, or removed from the cluster"
        );
        foreach (var host in changing)
        {
            var order = PackageSet.Compare(host.Facts.Version ?? version, version);
            if (rollback ? order < 0 : order > 0)
                problems.Add(
                    host.Problem(
                        $"has {host.Facts.Version}, which is {(rollback ? "older" : "newer")} than {version}; {(rollback ? "omit" : "to go back, add")} --rollback"
                    )
                );
        }

        problems.AddRange(
            inventory
                .Hosts.Select(host => Model.Meta.ClusterVersion.Refusal(host.Name, host.Facts.Version))
                .OfType<string>()
        );
        if (rollback && !inventory.Servers.Any(host => host.Facts.Version == version))
            problems.Add($"no server has {version} any more, so {Restore}");
        if (
            !rollback
            && changing.Exists(host => !host.Spec.IsServer)
            && inventory.Servers.Except(changing).FirstOrDefault(host => !host.Has(version)) is { } behind
        )
            problems.Add($"servers are upgraded first, and {behind.Name} is not; add --host {behind.Name}");

        List<string> warnings = [.. inventory.SkippedWarnings()];
        warnings.AddRange(
            changing
                .Where(host => host.Facts.Config["drain-on-stop"]?.IsTrue == true)
                .Select(host => $"{host.Name} has drain-on-stop, so its pods will move")
        );
        warnings.AddRange(HealthGates.RestartWarnings(inventory.Cluster, changing, podsStay: true));
        if (
            !rollback
            && inventory.Servers.Except(changing).All(host => host.Has(version))
            && changing.FindLast(host => host.Spec.IsServer) is { } last
        )
            warnings.Add($"once {last.Name} is upgraded, {Restore}");

        List<PlanStep> steps = [];
        foreach (var host in hosts)
        {
            if (changing.Contains(host))
                steps.Add(
                    new(
                        rollback ? StepKind.Rollback : StepKind.Upgrade,
                        host,
                        $"{(rollback ? "roll back" : "upgrade")} from {host.Facts.Version} to {version}"
                    )
                );
            else if (!inventory.IsHealthy(host))
                steps.Add(new(StepKind.Verify, host, "wait until it is healthy"));
        }

        return new(steps, problems, warnings);
    }

    /// <param name="touched">The hosts where an installation has begun.</param>
    /// <param name="command">The command line, without its packages.</param>
    public static string WayBack(Inventory before, IEnumerable<Host> touched, string version, string command) =>
        before.Servers.Except(touched).FirstOrDefault(host => host.Facts.Version != version) is { } old
            ? $"To go back, while {old.Name} still has {old.Facts.Version}: {command} --rollback --packages DIRECTORY_OF_THAT_VERSION"
            : $"The upgrade has reached the last server. Once that has the new packages, {Restore}.";
}
