using Orchestrator.Manifests;

namespace Orchestrator.Provisioning;

/// <summary>A cluster.yaml: the machines that <c>orch cluster up</c>, <c>upgrade</c> and <c>reboot</c> manage.</summary>
/// <param name="Name">The name of the orch context.</param>
public sealed record ClusterFile(string Name, IReadOnlyList<HostSpec> Hosts);

/// <param name="Ssh">A destination as ssh takes it.</param>
public sealed record HostSpec(Place Place, string Ssh, IReadOnlyList<string> Roles)
{
    public const string Server = "server";
    public const string Agent = "agent";
    public const string Ingress = "ingress";

    public string? Name { get; init; }

    public string? Address { get; init; }

    /// <summary>The cluster's options of orchd, overridden by the host's own.</summary>
    public required IReadOnlyDictionary<string, Setting> Options { get; init; }

    public IReadOnlyList<string> OwnOptionNames { get; init; } = [];

    public bool IsServer => Roles.Contains(Server);

    public bool RunsPods => Roles.Contains(Agent);

    /// <summary>Names its systemd unit, its join token and its certificate.</summary>
    public string MainRole => IsServer ? Server : Roles[0];
}
