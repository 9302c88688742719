using System.Net;
using System.Net.Sockets;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Services;

namespace Orchestrator.ServerCore;

/// <summary>What a server of the control plane is told at its start.</summary>
/// <param name="ServerName">What this server is called.</param>
/// <param name="ApiAddress">Where other servers and agents reach this server's API.</param>
public sealed record ControlPlaneOptions(string ServerName, Uri ApiAddress)
{
    const int WidestPrefix = 10, NarrowestPrefix = 22;

    /// <summary>The range of all pods' addresses unless another is chosen; the field's habit.</summary>
    public static IPNetwork UsualClusterCidr { get; } = IPNetwork.Parse("10.244.0.0/16");

    /// <summary>Where this process records what it tries and measures.</summary>
    public Contracts.Outcomes.OutcomeLog Outcomes { get; init; } = new(TimeProvider.System);

    /// <summary>The range of all pods' addresses; each node gets a part of it.</summary>
    public IPNetwork ClusterCidr { get; init; } = UsualClusterCidr;

    /// <summary>Whether a network can be that of all pods: with parts for some nodes at least, few enough of them to be numbered in an IPv6 prefix, and no address of a service.</summary>
    public static bool IsClusterCidr(IPNetwork network) => network is { BaseAddress.AddressFamily: AddressFamily.InterNetwork, PrefixLength: >= WidestPrefix and <= NarrowestPrefix }
        && !network.Contains(ServiceNetwork.Range.BaseAddress) && !ServiceNetwork.Range.Contains(network.BaseAddress);

    /// <summary>The /48 that IPv6 addresses are given of; null for a cluster of IPv4 alone.</summary>
    public IPNetwork? Ipv6Prefix { get; init; }

    /// <summary>Whether a network can be a cluster's prefix.</summary>
    public static bool IsIpv6Prefix(IPNetwork network) => Ipv6Plan.IsPrefix(network) && network.BaseAddress is { IsIPv6LinkLocal: false, IsIPv6Multicast: false };

    /// <summary>How those addresses follow; null where there are none.</summary>
    public Ipv6Plan? Ipv6 => Ipv6Prefix is { } prefix ? new Ipv6Plan(prefix, ClusterCidr) : null;

    /// <summary>Whether pods of different nodes reach each other by the tunnel only, also where the nodes share a link.</summary>
    public bool TunnelsAll { get; init; }

    /// <summary>Whether a node moves a peer to the tunnel when their direct route carries no pod traffic.</summary>
    public bool TunnelFallback { get; init; } = true;

    /// <summary>This server's --pod-encryption; null leaves the cluster as it is.</summary>
    public string? PodEncryption { get; init; }

    public ClusterTiming Timing { get; init; } = ClusterTiming.Default;

    /// <inheritdoc cref="ClusterTiming.NodeLease"/>
    public TimeSpan NodeLease { get => Timing.NodeLease; init => Timing = Timing with { NodeLease = value }; }

    /// <summary>Upstream's five minutes.</summary>
    public static TimeSpan UsualToleration => Reconcile.Nodes.NodeFailurePolicy.Default.DefaultToleration;

    /// <summary>How long a pod without a toleration of its own stays on a silent node.</summary>
    public TimeSpan DefaultToleration { get; init; } = UsualToleration;

    /// <summary>How long a certificate of a server, an agent or a user is good.</summary>
    public TimeSpan CertificateLife { get; init; } = TimeSpan.FromDays(90);

    /// <summary>Where the context for root on this machine is written; null for nowhere.</summary>
    public string? AdminFile { get; init; }

    /// <summary>Whether this server stays one that holds data and does not vote, until somebody promotes it.</summary>
    public bool Learner { get; init; }

    /// <summary>The virtual IP that this server may hold; null for none.</summary>
    public IPAddress? Vip { get; init; }

    public bool HasIngress { get; init; }

    public Contracts.Telemetry.TelemetryOptions Telemetry { get; init; } = new();

    /// <summary>Where metrics and incidents are stored; null for nowhere.</summary>
    public string? TelemetryDirectory { get; init; }

    public bool KeepsMetrics => TelemetryDirectory is not null && Telemetry.MetricsRetention > TimeSpan.Zero;

    /// <summary>For a disk's capacity, the free bytes below which this machine evicts pods.</summary>
    public Func<long, long> EvictionBytes { get; init; } = _ => 0;

    /// <summary>The same for the machine's memory.</summary>
    public Func<long, long> EvictionMemoryBytes { get; init; } = _ => 0;

    /// <summary>The version of this program.</summary>
    public string Version { get; init; } = "";
}
