using System.Text.Json.Serialization;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Schema;

namespace Orchestrator.Model.Services;

/// <summary>
/// A part of the addresses behind a service, written by the control plane, or by users for a service without a selector. Source: Kubernetes
/// discovery.k8s.io/v1 EndpointSlice.
/// </summary>
public sealed record EndpointSlice() : Resource("discovery.k8s.io/v1", KindName)
{
    public const string KindName = "EndpointSlice";

    /// <summary>The label that names the service.</summary>
    public const string ServiceLabel = "kubernetes.io/service-name";

    /// <summary>The label that says who keeps the slice.</summary>
    public const string ManagedByLabel = "endpointslice.kubernetes.io/managed-by";

    /// <summary>What the control plane's own slices say there.</summary>
    public const string ManagedByUs = "endpointslice-controller.orchestrator";

    /// <summary>What they say for a Service of the Kubernetes API, whose clients expect upstream's values.</summary>
    public const string ManagedByController = "endpointslice-controller.k8s.io";

    /// <summary>Likewise for the slices that mirror an Endpoints object.</summary>
    public const string ManagedByMirror = "endpointslicemirroring-controller.k8s.io";

    /// <summary>The deprecated address type of host names.</summary>
    public const string Fqdn = "FQDN";

    /// <summary>Addresses in a slice: a change rewrites one slice, not the whole of a large service. Upstream's default.</summary>
    public const int MaxEndpoints = 100;

    [JsonPropertyOrder(1)]
    [Default("\"IPv4\"")]
    public string AddressType { get; init => field = value ?? "IPv4"; } = "IPv4";

    /// <summary>The family of all its addresses.</summary>
    [JsonIgnore]
    public IpFamily Family => AddressType == nameof(IpFamily.IPv6) ? IpFamily.IPv6 : IpFamily.IPv4;

    [JsonPropertyOrder(2)]
    public IReadOnlyList<Endpoint> Endpoints { get; init => field = value ?? []; } = [];

    [JsonPropertyOrder(3)]
    public IReadOnlyList<EndpointPort> Ports { get; init => field = value ?? []; } = [];

    /// <summary>The ports that have a number.</summary>
    public IEnumerable<EndpointPort> RoutedPorts() => Ports.Where(port => port.Port > 0);

    /// <summary>The service it belongs to; null when its label is missing, and for names, which nothing routes to.</summary>
    [JsonIgnore]
    public string? Service => AddressType == Fqdn ? null : Metadata.Labels.GetValueOrDefault(ServiceLabel);

    public override bool SameSpecAs(Resource other) =>
        other is EndpointSlice same && ModelJson.Same(this with { Metadata = new ObjectMeta() }, same with { Metadata = new ObjectMeta() });
}

[ExtensionFields("zone", "hints")]
public sealed record Endpoint : Extensible
{
    public IReadOnlyList<string> Addresses { get; init => field = value ?? []; } = [];

    public EndpointConditions Conditions { get; init => field = value ?? new(); } = new();

    /// <summary>The name the pod has below a headless service.</summary>
    public string? Hostname { get; init; }

    public string? NodeName { get; init; }

    public EndpointTarget? TargetRef { get; init; }
}

/// <summary>Null means yes for ready and serving, and no for terminating, as upstream.</summary>
public sealed record EndpointConditions : Extensible
{
    /// <summary>Takes new connections.</summary>
    public bool? Ready { get; init; }

    /// <summary>Passes its readiness probe, on its way out or not.</summary>
    public bool? Serving { get; init; }

    public bool? Terminating { get; init; }
}

/// <summary>The pod behind an address.</summary>
public sealed record EndpointTarget : Extensible
{
    public required string Kind { get; init; }

    public required string Name { get; init; }

    public string? Namespace { get; init; }

    public string? Uid { get; init; }
}

[ExtensionFields("appProtocol")]
public sealed record EndpointPort : Extensible
{
    public string? Name { get; init; }

    /// <summary>0 where the manifest has none. As with kube-proxy, nothing is routed to such a port.</summary>
    public int Port { get; init; }

    public PortProtocol Protocol { get; init; }
}
