using System.Globalization;
using System.Runtime.CompilerServices;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Services;

/// <summary>
/// Keeps the slices of a service: the addresses of the pods that its selector chooses, in parts of at most a hundred. A pod stays in its slice, so
/// that a change of one pod writes one slice. A pod on its way out is listed as terminating and takes no connections, whatever its probes say.
/// Slices are named by the service and a number, each has addresses of one family, and those of others are left alone. A service that no longer chooses pods loses ours: nobody would take dead pods
/// out of them. Its slices then mirror the Endpoints that a user wrote.
/// </summary>
public static class EndpointSliceReconciler
{
    static readonly ConditionalWeakTable<ObjectMap, ILookup<(string, string), EndpointSlice>> ByService = [];

    static readonly IEqualityComparer<IEnumerable<EndpointSlice>> SameSlices =
        EqualityComparer<IEnumerable<EndpointSlice>>.Create(static (left, right) => left!.SequenceEqual(right!, ReferenceEqualityComparer.Instance)); // a lookup gives no null

    public static Plan Reconcile(ClusterState state, Service service, DateTimeOffset now, Ids ids)
    {
        List<Operation> operations = [];
        var isExternal = service.Spec.Type == ServiceType.ExternalName;
        var chooses = service.Spec.Selector.Count > 0 && !isExternal;
        var groups = Enum.GetValues<IpFamily>().ToDictionary(family => family, family =>
            isExternal || !service.Spec.Families.Contains(family) ? [] : chooses ? Wanted(state, service, family) : EndpointsMirror.Groups(state, service, family));
        var said = groups.Select(each => Reconcile(state, service, each.Key, each.Value, ids, operations)).OfType<string>().ToList();

        // In the same command, so that they cost the history no revision of their own.
        var endpoints = EndpointsReconciler.Reconcile(state, service, chooses ? groups[service.Spec.Families[0]] : null, now, ids);
        operations.AddRange(endpoints.Operations);
        return operations.Count == 0 && endpoints.NextCheck is null ? Plan.Nothing : new Plan(operations, string.Join("; ", said), endpoints.NextCheck);
    }

    // A pod that is asked to stop meanwhile must not be listed anew: it was told already that nobody sends to it.
    static IEnumerable<Expect> AddedBy(EndpointSlice slice, EndpointSlice? old, ClusterState state)
    {
        var before = (old?.Endpoints ?? []).Where(IsReady).Select(endpoint => endpoint.TargetRef?.Uid).ToHashSet(StringComparer.Ordinal);
        return from endpoint in slice.Endpoints
               where endpoint.TargetRef is not null && IsReady(endpoint) && !before.Contains(endpoint.TargetRef.Uid)
               let key = new ResourceKey(Pod.KindName, slice.Namespace, endpoint.TargetRef!.Name) // asked above
               select new Expect(key, state.Find(key)!.Metadata.Revision()); // listed because it is there
    }

    // One family's slices. What becomes of them; null for nothing.
    static string? Reconcile(ClusterState state, Service service, IpFamily family, List<EndpointGroup> groups, Ids ids, List<Operation> operations)
    {
        var before = operations.Count;
        var stored = Stored(state, service, family);
        var wanted = groups.SelectMany(group => group.Endpoints.Chunk(EndpointSlice.MaxEndpoints).DefaultIfEmpty([]).Select(chunk => group with { Endpoints = chunk })).ToList();
        for (var i = 0; i < Math.Max(wanted.Count, stored.Count); i++)
        {
            var old = i < stored.Count ? stored[i] : null;
            if (i >= wanted.Count)
            {
                operations.Add(new Delete(old!.Key, old.Metadata.Uid)); // there are more stored than wanted
                continue;
            }

            var slice = Slice(state, service, family, i, wanted[i], old, ids);
            if (old is not null && old.SameSpecAs(slice) && Same(old.Metadata.Labels, slice.Metadata.Labels)
                && Same(old.Metadata.Annotations, slice.Metadata.Annotations)) continue;
            if (service.Spec.Selector.Count > 0) operations.AddRange(AddedBy(slice, old, state));
            operations.Add(old is null ? new Create(slice) : new Update(slice));
        }

        return operations.Count == before ? null : $"{Ready(stored)} -> {wanted.Sum(part => part.Endpoints.Count(IsReady))} ready addresses";
    }

    /// <summary>A Service's EndpointSlices, whichever controller manages them.</summary>
    public static IEnumerable<EndpointSlice> Of(ClusterState state, Service service) => state.Derive((service.Namespace, service.Name), static (state, key) =>
        state.OfKind(EndpointSlice.KindName) is { } all
            ? ByService.GetValue(all, static all => all.Values.Cast<EndpointSlice>().ToLookup(slice => (slice.Namespace, slice.Service ?? "")))[key]
            : [], SameSlices);

    /// <summary>True when the address takes new connections.</summary>
    public static bool IsReady(Endpoint endpoint) => endpoint.Conditions.Ready != false && endpoint.Addresses.Count > 0;

    /// <summary>True when the pod is asked to stop and still answers: where no other is left, it is better than none. Source: KEP-1669.</summary>
    public static bool IsLastResort(Endpoint endpoint) => endpoint.Conditions is { Serving: true, Terminating: true } && endpoint.Addresses.Count > 0;

    /// <summary>Of some endpoints those that new connections go to: the ready ones, or else the last resort.</summary>
    /// <param name="endpointOf">What each has for an endpoint.</param>
    public static IReadOnlyList<T> Taking<T>(IReadOnlyList<T> all, Func<T, Endpoint> endpointOf)
    {
        var ready = all.Where(each => IsReady(endpointOf(each))).ToList();
        return ready.Count > 0 ? ready : [.. all.Where(each => IsLastResort(endpointOf(each)))];
    }

    static List<EndpointSlice> Stored(ClusterState state, Service service, IpFamily family)
    {
        List<EndpointSlice> slices = [];
        while (state.Find<EndpointSlice>(EndpointSlice.KindName, service.Namespace, NameOf(service, family, slices.Count)) is { } slice && IsOurs(slice))
            slices.Add(slice);
        return slices;
    }

    static bool IsOurs(EndpointSlice slice) => slice.Metadata.Labels.GetValueOrDefault(EndpointSlice.ManagedByLabel)
        is EndpointSlice.ManagedByUs or EndpointSlice.ManagedByController or EndpointSlice.ManagedByMirror;

    static bool Same(IReadOnlyDictionary<string, string> left, IReadOnlyDictionary<string, string> right) =>
        left.Count == right.Count && left.All(each => right.GetValueOrDefault(each.Key) == each.Value);

    /// <summary>
    /// Those of the Service, or of the Endpoints that are mirrored, and the two that identify a slice.
    /// </summary>
    static Dictionary<string, string> LabelsOf(ClusterState state, Service service)
    {
        var mirrored = service.Spec.Selector.Count == 0 ? EndpointsReconciler.Find(state, service) : null;
        var labels = new Dictionary<string, string>((mirrored ?? (Resource)service).Metadata.Labels)
        {
            [EndpointSlice.ServiceLabel] = service.Name,
            [EndpointSlice.ManagedByLabel] = mirrored is null ? EndpointSlice.ManagedByController : EndpointSlice.ManagedByMirror,
        };
        if (service.Spec.IsHeadless) labels[EndpointsReconciler.HeadlessLabel] = "";
        return labels;
    }

    // Pods in the order of their creation: a new one goes to the end, so that those before stay where they are until one of them goes.
    static List<EndpointGroup> Wanted(ClusterState state, Service service, IpFamily family)
    {
        var chosen = state.In<Pod>(Pod.KindName, service.Namespace)
            .Where(pod => !pod.IsTerminal() && !pod.IsStopped() && service.Chooses(pod) && pod.Status.AddressOf(family) is { } address && EndpointAddresses.Parse(address) is not null) // a client may write any status
            .Select(pod => (Pod: pod, Ports: PortsOf(service, pod)))
            .Where(each => each.Ports.Count > 0 || service.Spec.Ports.Count == 0)
            .ToList();
        var hasNoneReady = !chosen.Exists(each => each.Pod.IsReady() && !each.Pod.IsBeingDeleted());
        var hasReachable = service.Spec.PublishNotReadyAddresses && chosen.Exists(each => !each.Pod.IsBeingDeleted() && !IsUnreachable(each.Pod));
        var parts = chosen
            .OrderBy(each => each.Pod.Metadata.CreationTimestamp).ThenBy(each => each.Pod.Name, StringComparer.Ordinal)
            .GroupBy(each => string.Join(',', each.Ports.Select(port => $"{port.Name}={port.Port}/{port.Protocol}")))
            .OrderBy(group => group.Key, StringComparer.Ordinal)
            .Select(group => new EndpointGroup(group.First().Ports,
                [.. group.Select(each => EndpointHints.Added(state, service, Listed(service, family, each.Pod, IsServing(each.Pod), IsPublished(each.Pod))))]))
            .ToList();
        return parts.Count > 0 ? parts : [new EndpointGroup([], [])];

        bool IsServing(Pod pod) => pod.IsReady() || (hasNoneReady && Nodes.EvictionBrake.PresumesReady(state, pod));

        // Traffic leaves a silent node here too, if it has somewhere to go. A StatefulSet's or an operator's peers keep their names.
        bool IsPublished(Pod pod) => service.Spec.PublishNotReadyAddresses && !(hasReachable && IsUnreachable(pod) && !Nodes.Fencing.RunsAtMostOnce(pod)
            && pod.Metadata.Controller()?.IsCustom() != true);

        bool IsUnreachable(Pod pod) => Nodes.NodeFailurePolicy.NodeOf(state, pod) is { } node && Nodes.NodeHealth.IsSilent(node) && !node.Serves();
    }

    static EndpointSlice Slice(
        ClusterState state, Service service, IpFamily family, int number, EndpointGroup part,
            EndpointSlice? old, Ids ids) => new()
    {
        Metadata = new ObjectMeta
        {
            Name = NameOf(service, family, number),
            Namespace = service.Namespace,
            Labels = LabelsOf(state, service),
            Annotations = EndpointHints.WithNodeZones(state, service, old),
            Uid = old?.Metadata.Uid ?? ids.Uid(),
            ResourceVersion = old?.Metadata.ResourceVersion,
            OwnerReferences = [Owners.ReferenceTo(service)],
            Finalizers = old?.Metadata.Finalizers ?? [],
        },
        AddressType = family.ToString(),
        Ports = part.Ports,
        Endpoints = part.Endpoints,
    };

    // No service's name has a dot, so that no other service's slices can have these.
    static string NameOf(Service service, IpFamily family, int number) => string.Create(CultureInfo.InvariantCulture, $"{service.Name}-{number}{(family == IpFamily.IPv6 ? ".ipv6" : "")}");

    static List<EndpointPort> PortsOf(Service service, Pod pod)
    {
        var ports = new List<EndpointPort>(service.Spec.Ports.Count);
        foreach (var port in service.Spec.Ports)
        {
            if (port.TargetOn(pod) is not { } number) continue;
            var others = EndpointsMirror.AppProtocol(port.AppProtocol);
            ports.Add(new EndpointPort
                { Name = port.Name, Port = number, Protocol = port.Protocol, OtherFields = others });
        }

        return ports;
    }

    static Endpoint Listed(Service service, IpFamily family, Pod pod, bool isServing, bool isPublished)
    {
        var leaves = pod.IsBeingDeleted();
        return new Endpoint
        {
            Addresses = [pod.Status.AddressOf(family)!], // asked for above
            Conditions = new EndpointConditions
            {
                Ready = isPublished || (!leaves && isServing),
                Serving = isServing,
                Terminating = leaves,
            },
            Hostname = pod.Spec.Subdomain == service.Name ? pod.Spec.Hostname : null,
            NodeName = pod.Spec.NodeName,
            TargetRef = new EndpointTarget { Kind = Pod.KindName, Name = pod.Name, Namespace = pod.Namespace, Uid = pod.Metadata.Uid },
        };
    }

    static int Ready(IEnumerable<EndpointSlice> slices) => slices.Sum(slice => slice.Endpoints.Count(IsReady));
}
