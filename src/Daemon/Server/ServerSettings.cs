using System.Diagnostics.CodeAnalysis;
using System.Net;
using Orchestrator.ApiServer.Authentication;
using Orchestrator.Model.Nodes;
using Orchestrator.NodeAgent.Networking.Vip;
using Orchestrator.NodeHost.Hosting;
using Orchestrator.ServerCore;

namespace Orchestrator.Daemon.Server;

/// <summary>A machine's settings, and those that only a server has.</summary>
sealed record ServerSettings : NodeSettings
{
    [SetsRequiredMembers]
    public ServerSettings(NodeSettings node)
        : base(node) { }

    /// <summary>Whether this server stays one that does not vote.</summary>
    public bool Learner { get; init; }

    /// <summary>How long the certificates are good that this server signs.</summary>
    public TimeSpan CertificateLife { get; init; } = TimeSpan.FromDays(90);

    /// <summary>DNS names and addresses for this server's certificate, beyond those that every server has.</summary>
    public IReadOnlyList<string> TlsSans { get; init; } = [];

    /// <summary>Null if no provider authenticates users.</summary>
    public OidcOptions? Oidc { get; init; }

    public AuditSettings Audit { get; init; } = new();

    /// <summary>How many bytes the cluster's registry may store; null for its default.</summary>
    public long? RegistryQuotaBytes { get; init; }

    /// <summary>Null keeps all tags.</summary>
    public Orchestrator.Registry.TagRetention? TagRetention { get; init; }

    /// <summary>Whether this is a cluster of one machine, for trying.</summary>
    public bool IsDev { get; init; }

    /// <summary>How much of the past the store keeps; null for what it keeps by itself.</summary>
    public HistorySettings? History { get; init; }

    public ClusterTiming Timing { get; init; } = ClusterTiming.Default;

    /// <inheritdoc cref="ControlPlaneOptions.DefaultToleration"/>
    public TimeSpan DefaultToleration { get; init; } = ControlPlaneOptions.UsualToleration;

    /// <summary>The range of all pods' addresses.</summary>
    public IPNetwork ClusterCidr { get; init; } = ControlPlaneOptions.UsualClusterCidr;

    /// <summary>The /48 of the cluster's IPv6 addresses; null for a cluster of IPv4 alone.</summary>
    public IPNetwork? Ipv6Prefix { get; init; }

    /// <summary>Whether pods of different nodes reach each other by the tunnel only.</summary>
    public bool TunnelsAll { get; init; }

    /// <summary>Whether they take the tunnel where a direct route carries nothing.</summary>
    public bool TunnelFallback { get; init; } = true;

    public override VipOptions? VipOptions =>
        Vip is null
            ? null
            : new(
                $"{Vip}",
                $"{new IPEndPoint(Advertise, Ports.Api)}",
                CredentialDirectory,
                Timing.VipTimeout,
                Timing.VipGrace
            );
}

/// <param name="Revisions">How many revisions are kept.</param>
/// <param name="Age">How old a kept revision may be.</param>
sealed record HistorySettings(int? Revisions, TimeSpan Age);
