namespace Orchestrator.Provisioning;

/// <summary>Plans <c>orch cluster up</c> from what the machines hold, so that no record of an earlier run is needed.</summary>
public sealed class UpPlanner
{
    readonly Inventory _inventory;
    readonly PackageSet? _packages;
    readonly List<PlanStep> _steps = [];
    readonly List<string> _problems;
    readonly List<string> _warnings;

    UpPlanner(Inventory inventory, PackageSet? packages) =>
        (_inventory, _packages, _problems, _warnings) = (
            inventory,
            packages,
            [.. inventory.Problems()],
            [.. inventory.UnlistedWarnings(), .. InternetDefaults.Warnings(inventory)]
        );

    /// <summary>For a cluster that is down, the plan only starts its members; plan again when it responds.</summary>
    public static Plan Of(Inventory inventory, PackageSet? packages) =>
        new UpPlanner(InternetDefaults.Apply(inventory, packages), packages).Build();

    Plan Build()
    {
        var first = _inventory.Servers.Any() ? null : ChooseFirstServer();
        List<string> running =
        [
            .. _inventory.Cluster?.Servers.Where(each => each.Failure is null).Select(each => each.Api.Authority) ?? [],
        ];
        List<string> listed = [.. _inventory.Hosts.Where(host => host.Spec.IsServer).Select(host => host.Endpoint)];
        foreach (var host in _inventory.InRollingOrder([]).OrderBy(_inventory.IsHealthy))
            PlanMember(host, DesiredConfig.Of(host, listed));
        foreach (var host in _inventory.Hosts.Except(_inventory.Members).OrderBy(host => !host.Spec.IsServer))
        {
            if (first is null && _inventory.Cluster is null)
                break;
            var config = DesiredConfig.Of(
                host,
                host == first ? []
                    : first is null ? running
                    : [first.Endpoint]
            );
            _problems.AddRange(NewHostProblems(host).Concat(DesiredConfig.Problems(host, config)).Select(host.Problem));
            PlanInstall(host);
            Add(StepKind.Check, host, "check the machine and its options", DesiredConfig.Of(host, running));
            var what = $"as {string.Join(", ", host.Spec.Roles)} at {host.Address}";
            Add(
                host == first ? StepKind.Create : StepKind.Join,
                host,
                host == first ? $"create the cluster {what}" : $"join {what}",
                config
            );
            if (host == first)
                AddJoinOption(host, DesiredConfig.Of(host, listed));
        }

        var restarting = _steps.Where(step => step.Kind == StepKind.Reconfigure).Select(step => step.Host);
        _warnings.AddRange(HealthGates.RestartWarnings(_inventory.Cluster, [.. restarting], podsStay: true));
        if (listed.Count % 2 == 0)
            _warnings.Add($"{listed.Count} servers tolerate no more failures than {listed.Count - 1}");
        return new([.. _steps.OrderBy(step => step.Kind)], _problems, _warnings);
    }

    /// <summary>Null if anything suggests that the cluster exists already.</summary>
    Host? ChooseFirstServer()
    {
        const string Advice = "list one of its servers, or restore a backup; no second cluster is created";
        var servers = _inventory.Hosts.Where(host => host.Spec.IsServer).ToList();

        // An interrupted run may have left a server that is about to create the cluster.
        var starting = servers.FindAll(host => host.Facts.Units.Count > 0);
        if (_inventory.Members.FirstOrDefault() is { } member)
            _problems.Add(member.Problem($"belongs to a cluster, but no listed server does; {Advice}"));
        else if (
            _inventory.Hosts.FirstOrDefault(host => host.Facts.Config[DesiredConfig.Join] is not null) is { } joiner
        )
            _problems.Add(
                joiner.Problem(
                    $"is configured to join a cluster; {Advice}. To start over, delete `join` from {HostConfig.Path} on each host"
                )
            );
        else if (_inventory.ContextRoots is not null)
            _problems.Add(
                $"the context {_inventory.Name} names a cluster that no host belongs to; {Advice}. To start over, run `orch config delete-context {_inventory.Name}`"
            );
        else if (starting.Count > 1)
            _problems.Add(
                starting[1]
                    .Problem(
                        $"is about to create a cluster, and so is {starting[0].Name}; run `systemctl disable --now orchd-server` on one"
                    )
            );
        else
            return starting.FirstOrDefault() ?? servers[0];
        return null;
    }

    void PlanMember(Host host, HostConfig config)
    {
        var facts = host.Facts;
        _problems.AddRange(DesiredConfig.Problems(host, config).Select(host.Problem));
        var changes = facts.Config.ChangesTo(config);
        var effective = changes.Except([DesiredConfig.Join]).ToList();
        var change = effective.Count > 0 ? $"change {string.Join(", ", effective)}; " : "";
        if (
            changes.Contains(HostSpec.Agent)
            && !host.Spec.RunsPods
            && _inventory.Cluster?.FindNode(host.Name) is not { Spec.Unschedulable: true }
        )
            _problems.Add(host.Problem($"runs pods; run `orch drain {host.Name}` before you take away the role agent"));
        if (facts is { Version: null, IsUnpackaged: false })
            PlanInstall(host);
        else if (_packages is not null && facts.Version is { } version && version != _packages.Version)
            _warnings.Add($"{host.Name} keeps version {version}; `orch cluster upgrade` changes it");

        if (facts.IsActive && _inventory.Cluster is null)
            return;
        if (effective.Count > 0)
            Add(StepKind.Check, host, "check its options", config);
        if (facts.IsActive && (effective.Count > 0 || facts.NeedsRestart))
        {
            Add(StepKind.Reconfigure, host, $"{change}restart orchd", config);
            return;
        }

        if (!facts.IsActive)
            Add(StepKind.Start, host, $"{change}start orchd", config);
        else if (!facts.IsEnabled)
            Add(StepKind.WriteConfig, host, "start orchd at boot", config);
        else if (changes.Count > 0)
            AddJoinOption(host, config);
        if (!_inventory.IsHealthy(host))
            Add(StepKind.Verify, host, "wait until it is healthy");
    }

    void PlanInstall(Host host)
    {
        if (host.Facts.IsUnpackaged)
            return;
        var versions = _inventory.Servers.Select(each => each.Facts.Version).OfType<string>().ToList();
        if ((_packages?.Version ?? (host.Facts.IsInstalled ? host.Facts.Version : null)) is not { } version)
            _problems.Add(host.Problem("has no orchd; name the directory of the packages with --packages"));
        else if (versions.Find(each => each != version) is { } other)
            _problems.Add(
                host.Problem(
                    $"would get version {version}, but a server has {other}; use its packages, or run `orch cluster upgrade` first"
                )
            );
        else if (_packages is not null && !host.Has(version))
        {
            _problems.AddRange(_packages.ProblemsFor(host));
            Add(StepKind.Install, host, $"install {version} ({host.Facts.Architecture})");
        }
    }

    IEnumerable<string> NewHostProblems(Host host)
    {
        if (
            !ClusterFileReader.AddressPattern().IsMatch(host.Address)
            || !host.Facts.Addresses.Contains(InternetDefaults.LocalAddress(host))
        )
            yield return $"can't advertise {host.Address}; set `address` to one of its IPv4 addresses: {string.Join(", ", host.Facts.Addresses)}";
        else if (
            !InternetDefaults.IsBehindNat(host)
            && _inventory.Hosts.FirstOrDefault(other =>
                other != host && other.Address == host.Address && !InternetDefaults.IsBehindNat(other)
            )
                is { } other
        )
            yield return $"has the same address as {other.Name}, {host.Address}; set `address`";
        if (_inventory.Hosts.Any(each => each.Spec.Options.GetValueOrDefault("vip")?.Text == host.Address))
            yield return "has the address of `vip`, which must be unused";
        if (host.Facts.HasStore)
            yield return "has a server's data but no certificate; restore its pki directory, or reset the machine";
        if (host.Facts.IsActive)
            yield return $"runs orchd, but its data directory was not found; set data-dir in {HostConfig.Path}";
        if (_inventory.Cluster?.FindServer(host.Name) is not null)
            yield return $"is a server of the cluster, but its data is gone; mount its disk, or run `orch cluster remove {host.Name}` to let it join again";
        else if (_inventory.Cluster?.FindNode(host.Name) is { } node)
        {
            if (node.IsReady() || node.Status.InternalIp() != host.Address)
                yield return $"a node of that name exists at {node.Status.InternalIp()}; set another `name`, or run `orch node rm {host.Name}`";
            else
                _warnings.Add(
                    $"{host.Name} has lost its identity and joins again; if its data disk is only unmounted, mount it first"
                );
        }
    }

    void AddJoinOption(Host host, HostConfig config) =>
        Add(StepKind.WriteConfig, host, "set `join`, so that it can never create a second cluster", config);

    void Add(StepKind kind, Host host, string description, HostConfig? config = null) =>
        _steps.Add(new(kind, host, description) { Config = config });
}
