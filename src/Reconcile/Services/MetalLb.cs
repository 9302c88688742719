using System.Text;
using System.Text.Json;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Model.Values;

namespace Orchestrator.Reconcile.Services;

/// <summary>MetalLB's L2Advertisement and its annotations of Services.</summary>
public static class MetalLb
{
    const string Addresses = "loadBalancerIPs",
        Pool = "address-pool";
    const string PoolNames = "ipAddressPools",
        PoolSelectors = "ipAddressPoolSelectors",
        NodeSelectors = "nodeSelectors";

    static readonly string[] Prefixes = [ControllerSwitches.MetalLb, "metallb.universe.tf"];

    /// <summary>What is not put into effect, as "path: why".</summary>
    public static IEnumerable<string> WarningsOf(ClusterState state, Resource resource) =>
        resource switch
        {
            Service service => from annotation in service.Metadata.Annotations
            let parts = annotation.Key.Split('/')
            where Prefixes.Contains(parts[0]) && parts[^1] != "ip-allocated-from-pool"
            let isKnown = parts[^1] is Addresses or Pool
            where
                !isKnown
                || (
                    state.Find(service.Key) is Service live
                    && live.Status.Addresses.Any()
                    && !live.Metadata.Annotations.Contains(annotation)
                )
            select $"metadata.annotations.{annotation.Key}: "
                + (
                    isKnown
                        ? "the Service keeps the address that it has; set spec.loadBalancerIP to change it"
                        : "has no effect here"
                ),
            Unstructured { Key.Kind: ControllerSwitches.L2Advertisements } advertisement
                when advertisement.Field("spec") is { ValueKind: JsonValueKind.Object } spec =>
                from each in spec.EnumerateObject()
                let why = ProblemOf(each)
                where why is not null
                select $"spec.{each.Name}: {why}",
            _ => [],
        };

    /// <summary>Null if it asks for none. An invalid address is null.</summary>
    internal static UInt128?[]? RequestedAddresses(Service service) =>
        Annotation(service, Addresses)
            ?.Split(',', StringSplitOptions.TrimEntries)
            .Select(AddressSpan.NumberOf)
            .ToArray();

    internal static string? RequestedPool(Service service) => Annotation(service, Pool);

    /// <summary>Which nodes may announce an address. Null means any: a pool needs no advertisement here.</summary>
    internal static Func<Node, bool>? AnnouncersOf(ClusterState state, UInt128 address)
    {
        var specs = (
            from advertisement in state.All<Unstructured>(ControllerSwitches.L2Advertisements)
            let spec = advertisement.Field("spec") ?? default
            from pool in state.In<IpAddressPool>(IpAddressPool.KindName, advertisement.Namespace)
            where pool.Spec.Addresses.Any(each => AddressSpan.Parse(each)?.Contains(address) == true)
            let selectors = SelectorsOf(spec.Field(PoolSelectors))
            let names = spec.Texts(PoolNames)
            where names.Length + selectors.Count == 0 || names.Contains(pool.Name) || Match(selectors, pool)
            select SelectorsOf(spec.Field(NodeSelectors))
        ).ToList();
        return specs.Count == 0 || specs.Exists(each => each.Count == 0)
            ? null
            : node => specs.Exists(each => Match(each, node));
    }

    static string? Annotation(Service service, string name) =>
        Prefixes
            .Select(prefix => service.Metadata.Annotations.GetValueOrDefault($"{prefix}/{name}"))
            .FirstOrDefault(each => !string.IsNullOrEmpty(each));

    static string? ProblemOf(JsonProperty field) =>
        field.Name is not (PoolNames or PoolSelectors or NodeSelectors) ? "is stored but has no effect here"
        : field.Value.ValueKind != JsonValueKind.Array ? "must be a list; it has no effect"
        : field.Name != PoolNames && SelectorsOf(field.Value).Contains(null) ? "an invalid selector matches nothing"
        : null;

    static bool Match(List<LabelSelector?> selectors, Resource resource) =>
        selectors.Exists(each => each?.Matches(resource.Metadata.Labels) == true);

    static List<LabelSelector?> SelectorsOf(JsonElement? list) => [.. list.Items().Select(Decode)];

    static LabelSelector? Decode(JsonElement json)
    {
        try
        {
            var selector = ModelJson.Decode<LabelSelector>(Encoding.UTF8.GetBytes(json.GetRawText()));
            return
                selector.OtherFields?.Count > 0
                || selector.MatchExpressions.Any(each => each?.Key is null || !Enum.IsDefined(each.Operator))
                ? null
                : selector;
        }
        catch (JsonException)
        {
            return null; // its write was warned
        }
    }
}
