namespace Orchestrator.Provisioning;

/// <summary>All that a plan is made from, with the checks that every command shares.</summary>
/// <param name="Name">The cluster's, from its file.</param>
public sealed record Inventory(string Name, IReadOnlyList<Host> Hosts)
{
    /// <summary>Null if there is none yet, or it does not respond.</summary>
    public ClusterFacts? Cluster { get; init; }

    /// <summary>Digests of the CAs in the local context of that name; null without one.</summary>
    public IReadOnlyList<string>? ContextRoots { get; init; }

    public IEnumerable<Host> Members => Hosts.Where(host => host.IsMember);

    public IEnumerable<Host> Servers => Members.Where(host => host.Spec.IsServer);

    /// <summary>Whether the machines are what the file says, and belong to one cluster.</summary>
    public IEnumerable<string> Problems() =>
        [
            .. Hosts.SelectMany(host => ProblemsOf(host).Select(host.Problem)),
            .. Duplicates("has the same name as", host => host.Name),
            .. Duplicates("is the same machine as", host => host.Facts.BootId),
            .. OtherClusters(),
        ];

    IEnumerable<string> Duplicates(string relation, Func<Host, string> key) =>
        from same in Hosts.GroupBy(key)
        from host in same.Skip(1)
        select host.Problem($"{relation} {same.First().Spec.Ssh}");

    internal IEnumerable<string> UnlistedWarnings() =>
        from name in Cluster?.Servers.Select(each => each.Name).Union(Cluster.Nodes.Select(each => each.Name)) ?? []
        where Hosts.All(host => host.Name != name)
        select $"{name} is in the cluster but not in the file, and is left alone";

    internal IEnumerable<string> SkippedWarnings() =>
        UnlistedWarnings().Concat(Hosts.Except(Members).Select(host => $"{host.Name} has not joined, and is skipped"));

    /// <param name="only">The values of --host.</param>
    internal IEnumerable<string> SelectionProblems(IReadOnlyList<string> only) =>
        Servers.Any()
            ? only.Except(Members.Select(host => host.Name))
                .Select(name => $"--host {name}: no member in the file has that name")
            : ["no listed server belongs to a cluster; run `orch cluster up` first"];

    /// <summary>Servers first, and their leader last, which saves elections.</summary>
    internal IEnumerable<Host> InRollingOrder(IReadOnlyList<string> only) =>
        Members
            .Where(host => only.Count == 0 || only.Contains(host.Name))
            .OrderBy(host => (!host.Spec.IsServer, Cluster?.FindServer(host.Name)?.IsLeader == true));

    internal bool IsHealthy(Host host) =>
        host.Facts.Failure is null && (Cluster is null || HealthGates.OfHost(Cluster, host) is null);

    IEnumerable<string> ProblemsOf(Host host)
    {
        var (spec, facts) = host;
        foreach (var problem in facts.Config.Problems)
            yield return problem.ToString();
        if (!ClusterFileReader.NamePattern().IsMatch(host.Name))
            yield return $"set a `name` of {ClusterFileReader.NameRule}";
        if (
            facts.Units.Append(facts.Identity?.Role ?? spec.MainRole).FirstOrDefault(role => role != spec.MainRole) is
            { } other
        )
            yield return $"is set up as {other}, not as {spec.MainRole}; correct `roles`, or remove and reset the machine first";
        if (facts.Identity is not { } identity)
            yield break;
        if (identity.Name != host.Name)
            yield return $"has joined as {identity.Name}, and can't be renamed";
        if (
            spec.Address is not null
            && (facts.Config["advertise"]?.Text ?? Cluster?.AddressOf(host.Name)) is { } address
            && address != spec.Address
        )
            yield return $"has joined at {address}, not at {spec.Address}";
        if (
            Cluster is not null
            && !facts.IsEnabled
            && spec.MainRole != HostSpec.Ingress
            && (spec.IsServer ? Cluster.FindServer(host.Name) is null : Cluster.FindNode(host.Name) is null)
        )
            yield return "was removed from the cluster; take it out of the file, or run `orchd reset --keep-volumes` there to let it join again";
        if (!facts.IsActive && facts.Units.Count == 0 && facts.HealthFailure is null)
            yield return $"orchd runs outside of orchd-{spec.MainRole}.service; move its options to {HostConfig.Path} and stop it";
    }

    IEnumerable<string> OtherClusters()
    {
        // Blame the minority.
        if (
            Members.MaxBy(host => (Members.Count(other => SameCluster(host, other)), host.Spec.IsServer))
            is not { Facts.Identity: { } identity } typical
        )
            yield break;
        foreach (var host in Members)
        {
            if (
                !SameCluster(host, typical)
                || (
                    host.Spec.IsServer
                    && host.Facts.Identity?.Incarnation != Servers.First().Facts.Identity?.Incarnation
                )
            )
                yield return host.Problem("belongs to another cluster than the other hosts; take it out of the file");
        }

        if (ContextRoots?.Intersect(identity.Roots).Any() == false)
            yield return $"the context {Name} has another CA than these hosts; choose another `name`, or after a CA rotation run `orch config delete-context {Name}`";
    }

    static bool SameCluster(Host one, Host other) =>
        one.Facts.Identity?.Roots.Intersect(other.Facts.Identity?.Roots ?? []).Any() == true;
}
