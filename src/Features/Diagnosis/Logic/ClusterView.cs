using System.Net;
using Orchestrator.Model.Events;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;

namespace Orchestrator.Diagnosis;

/// <summary>The objects that the user may read, indexed for diagnosis.</summary>
public sealed class ClusterView
{
    readonly Dictionary<ResourceKey, Resource> _objects = [];
    readonly ILookup<(string Kind, string Namespace), Resource> _inNamespace;
    readonly ILookup<string?, Resource> _owned;
    readonly ILookup<string, EventView> _events;
    ILookup<(string Namespace, string Key, string Value), Pod>? _labelled;
    ILookup<(string Namespace, string? Service), EndpointSlice>? _slices;
    ILookup<string, Resource>? _addressed;

    public ClusterView(IEnumerable<Resource> resources)
    {
        foreach (var resource in resources)
            _objects[resource.Key] = resource;
        All = [.. _objects.Values.Where(each => EventView.Of(each) is null).OrderBy(each => each.Key)];
        _inNamespace = All.ToLookup(each => (each.Key.Kind, each.Namespace));
        _owned = All.ToLookup(each => each.Metadata.Controller()?.Uid);
        _events = _objects.Values.Select(EventView.Of).OfType<EventView>().ToLookup(each => each.ObjectName);
    }

    /// <summary>What a server sees.</summary>
    public static ClusterView Of(ClusterState state) => new(Diagnoser.Kinds.SelectMany(state.All<Resource>));

    /// <summary>All but Events, in order.</summary>
    public IReadOnlyList<Resource> All { get; }

    /// <summary>Kinds that the user may not list. Nothing is concluded from their absence.</summary>
    public IReadOnlySet<string> Hidden { get; init; } = new HashSet<string>();

    public Resource? Find(ResourceKey key) => _objects.GetValueOrDefault(key);

    public bool IsMissing(ResourceKey key) => !Hidden.Contains(key.Kind) && !_objects.ContainsKey(key);

    public IEnumerable<T> In<T>(string kind, string @namespace) => _inNamespace[(kind, @namespace)].OfType<T>();

    public IEnumerable<T> OwnedBy<T>(Resource owner) => owner.Metadata.Uid is { } uid ? _owned[uid].OfType<T>() : [];

    /// <summary>The pods that a Service selects, found by its rarest label.</summary>
    public IEnumerable<Pod> SelectedBy(Service service)
    {
        var labelled = _labelled ??= All.OfType<Pod>()
            .SelectMany(pod => pod.Metadata.Labels, (pod, label) => (Pod: pod, Label: label))
            .ToLookup(each => (each.Pod.Namespace, each.Label.Key, each.Label.Value), each => each.Pod);
        var candidates = service
            .Spec.Selector.Select(label => labelled[(service.Namespace, label.Key, label.Value)])
            .MinBy(pods => pods.Count());
        return candidates?.Where(service.Chooses) ?? [];
    }

    public IEnumerable<EndpointSlice> SlicesOf(Service service)
    {
        _slices ??= All.OfType<EndpointSlice>().ToLookup(each => (each.Namespace, (string?)each.Service));
        return _slices[(service.Namespace, service.Name)];
    }

    /// <summary>The Service or the running pod that has an address.</summary>
    public Resource? At(string address)
    {
        _addressed ??= All.SelectMany(AddressesOf, (resource, each) => (each, resource))
            .ToLookup(pair => pair.each, pair => pair.resource);
        return _addressed[address].MaxBy(each => each.Metadata.CreationTimestamp);

        static IEnumerable<string> AddressesOf(Resource resource) =>
            resource switch
            {
                Pod { Spec.HostNetwork: false } pod when !pod.IsTerminal() => pod.Status.Addresses,
                Service { Spec: { HasAddress: true, ClusterIp: { } own } } => [own],
                _ => [],
            };
    }

    public bool IsPodAddress(IPAddress address) =>
        In<Node>(Node.KindName, "")
            .SelectMany(node => node.Spec.PodCidrs.Append(node.Spec.PodCidr))
            .Any(cidr => IPNetwork.TryParse(cidr, out var range) && range.Contains(address));

    /// <summary>The topmost controller that is in the view, else the object itself.</summary>
    public Resource RootOf(Resource resource)
    {
        // Bounded, because owner references may form a cycle.
        for (var depth = 0; depth < 4 && resource.Metadata.Controller() is { } owner; depth++)
        {
            if (
                Find(
                    new(
                        owner.IsCustom() ? Model.Kinds.StorageName(owner.ApiVersion, owner.Kind) : owner.Kind,
                        resource.Namespace,
                        owner.Name
                    )
                )
                is not { } found
            )
                break;
            resource = found;
        }

        return resource;
    }

    /// <summary>The message of the object's latest warning Event, of one reason or of any.</summary>
    public string? LastWarning(Resource resource, string? reason = null) =>
        _events[resource.Name]
            .Where(each => each.Type == EventView.Warning && (reason ?? each.Reason) == each.Reason)
            .Where(each => each.IsAbout(resource))
            .MaxBy(each => each.LastSeen)
            ?.Message;
}
