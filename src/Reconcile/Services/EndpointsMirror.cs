using System.Net;
using System.Text.Json;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Services;

/// <summary>
/// Reads the v1 Endpoints that a user wrote for a Service without a selector, to be served as EndpointSlices. Only what
/// admission allows in a slice is taken.
/// </summary>
static class EndpointsMirror
{
    public const string SkipLabel = "endpointslice.kubernetes.io/skip-mirror";

    /// <summary>Marks an Endpoints object that is the lock of a leader election.</summary>
    const string LeaderAnnotation = "control-plane.alpha.kubernetes.io/leader";

    const int MaxLabelLength = 63;

    public static List<EndpointGroup> Groups(ClusterState state, Service service, IpFamily family)
    {
        if (
            EndpointsReconciler.Find(state, service) is not { } endpoints
            || EndpointsReconciler.IsOurs(endpoints, service)
        )
            return [];
        if (
            endpoints.Metadata.Labels.GetValueOrDefault(SkipLabel) == "true"
            || endpoints.Metadata.Annotations.ContainsKey(LeaderAnnotation)
        )
            return [];
        List<EndpointGroup> groups = [];
        var room = EndpointsReconciler.MaxAddresses;
        foreach (var subset in endpoints.Field("subsets").Items())
        {
            var allowed = Addresses(subset)
                .Where(each => EndpointAddresses.IsAllowed(each.Addresses[0], family))
                .Take(room)
                .Select(each => KeepsTarget(state, service, each) ? each : each with { TargetRef = null })
                .ToList();
            room -= allowed.Count;
            if (allowed.Count > 0)
                groups.Add(new([.. subset.Field("ports").Items().Select(PortOf).OfType<EndpointPort>()], allowed));
        }

        return groups;
    }

    /// <summary>What is not served of an Endpoints object; null if all is.</summary>
    public static string? Problem(Unstructured endpoints)
    {
        var subsets = endpoints.Field("subsets").Items().ToList();
        var addresses = subsets.SelectMany(Addresses).Select(each => each.Addresses[0]).ToList();
        if (addresses.Find(each => !EndpointAddresses.IsAllowed(each, IpFamilies.Of(each))) is { } invalid)
            return $"Skipped \"{invalid}\": it must be an IP address that is neither loopback, link-local nor multicast";
        if (subsets.SelectMany(subset => subset.Field("ports").Items()).Any(port => PortOf(port) is null))
            return "Skipped a port: it needs a number from 1 to 65535, and TCP, UDP or SCTP";
        return addresses.Count > EndpointsReconciler.MaxAddresses
            ? $"Skipped all but the first {EndpointsReconciler.MaxAddresses} addresses"
            : null;
    }

    static IEnumerable<Endpoint> Addresses(JsonElement subset) =>
        subset
            .Field("addresses")
            .Items()
            .Select(each => EndpointOf(each, ready: true))
            .Concat(subset.Field("notReadyAddresses").Items().Select(each => EndpointOf(each, ready: false)));

    // Webhook calls and the proxy go to the pod that is named, so a wrong reference would take them from the address.
    static bool KeepsTarget(ClusterState state, Service service, Endpoint endpoint) =>
        endpoint.TargetRef is not { Kind: Pod.KindName } target
        || state
            .Find<Pod>(Pod.KindName, service.Namespace, target.Name)
            ?.Status.AddressOf(IpFamilies.Of(endpoint.Addresses[0])) == endpoint.Addresses[0];

    static Endpoint EndpointOf(JsonElement address, bool ready) =>
        new()
        {
            Addresses = [address.Text("ip") ?? ""],
            Conditions = new EndpointConditions { Ready = ready },
            Hostname = address.Text("hostname") is { } name && IsDnsLabel(name) ? name : null,
            NodeName = address.Text("nodeName"),
            TargetRef =
                address.Field("targetRef") is { } target
                && (target.Text("kind"), target.Text("name")) is ({ } kind, { } named)
                    ? new()
                    {
                        Kind = kind,
                        Name = named,
                        Namespace = target.Text("namespace"),
                        Uid = target.Text("uid"),
                    }
                    : null,
        };

    /// <summary>The other fields of a slice's port.</summary>
    public static Dictionary<string, JsonElement>? AppProtocol(string? name) =>
        string.IsNullOrEmpty(name) ? null : JsonFields.Build(json => json.WriteString("appProtocol", name));

    static bool IsDnsLabel(string name) =>
        name.Length is > 0 and <= MaxLabelLength
        && name.All(each => char.IsAsciiLetterLower(each) || char.IsAsciiDigit(each) || each == '-');

    static EndpointPort? PortOf(JsonElement port) =>
        port.Field("port") is { ValueKind: JsonValueKind.Number } value
        && value.TryGetInt32(out var number)
        && number is > 0 and <= IPEndPoint.MaxPort
        && (port.Text("protocol") ?? "TCP") is ("TCP" or "UDP" or "SCTP") and var protocol
            ? new EndpointPort
            {
                Name = port.Text("name"),
                Port = number,
                Protocol = Enum.Parse<PortProtocol>(protocol),
                OtherFields = AppProtocol(port.Text("appProtocol")),
            }
            : null;
}
