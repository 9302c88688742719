using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Contents;

namespace Orchestrator.NodeAgent.Devices;

/// <summary>The devices of one resource, and the rules for handing them out. Pure.</summary>
/// <param name="Ids">By number, which is how the scheduler names them. A device that is gone leaves a gap.</param>
/// <param name="Health">Whether each present device is healthy.</param>
sealed record DevicePool(string Resource, IReadOnlyList<string> Ids, IReadOnlyDictionary<string, bool> Health)
{
    /// <summary>Known devices keep their numbers. A new one fills a gap, unless a pod holds the device that left it.</summary>
    public DevicePool With(IReadOnlyDictionary<string, bool> listed, IEnumerable<DeviceGrant> grants)
    {
        var held = grants.Where(grant => grant.Resource == Resource).SelectMany(grant => grant.Ids).ToHashSet();
        List<string> ids = [.. Ids];
        Queue<int> gaps = new(Numbers(id => !listed.ContainsKey(id) && !held.Contains(id)));
        foreach (var id in listed.Keys.Except(Ids).Order(StringComparer.Ordinal))
        {
            if (gaps.TryDequeue(out var number))
                ids[number] = id;
            else
                ids.Add(id);
        }

        return new(Resource, ids, listed);
    }

    public IEnumerable<int> Numbers(Func<string, bool> matches) =>
        Enumerable.Range(0, Ids.Count).Where(number => matches(Ids[number]));

    public bool IsHealthy(string id) => Health.GetValueOrDefault(id);

    public List<string> Free(IReadOnlyList<DeviceGrant> held) =>
        [.. Ids.Where(IsHealthy).Except(held.SelectMany(grant => grant.Ids))];

    /// <param name="held">The other pods' grants of this resource.</param>
    /// <param name="preferred">The plugin's choice, for a pod that has none from the scheduler.</param>
    /// <exception cref="ContainerConfigException">The pod has to wait.</exception>
    public DeviceGrant Grant(
        Pod pod,
        IReadOnlyList<DeviceGrant> held,
        Func<string, Pod?> podOf,
        IEnumerable<string> preferred
    )
    {
        var (count, share) = Request(pod);
        DeviceGrant grant = new(pod.Metadata.Uid ?? "", Resource, Scheduled(pod), share);
        if (grant.Ids.Count > 0)
        {
            if (grant.Ids.FirstOrDefault(id => !IsHealthy(id)) is { } unhealthy)
                throw Unhealthy(unhealthy);
            if (grant.Ids.FirstOrDefault(id => Left(id) < grant.UseOf(id)) is not { } busy)
                return grant;

            // Unless a pod bypassed the scheduler or changed its annotation, the holder is on its way out.
            if (held.All(other => podOf(other.PodUid) is not { } holder || Scheduled(holder).SequenceEqual(other.Ids)))
                throw new ContainerConfigException($"device {busy} of {Resource} is still in use by another pod");
        }

        var free = Free(held);
        if (free.Count < count)
            throw new ContainerConfigException($"requests {count} {Resource}, and {free.Count} are free and healthy");
        List<string> ids = [.. preferred.Intersect(free).Union(free).Take((int)count)];
        if (share > 0)
        {
            ids.Add(
                Ids.Except(ids).Where(id => IsHealthy(id) && Left(id) >= share).MinBy(Left)
                    ?? throw new ContainerConfigException($"no healthy {Resource} has a free share of {share}/1000")
            );
        }

        return grant with
        {
            Ids = ids,
        };

        long Left(string id) => DeviceGrant.Whole - held.Sum(other => other.UseOf(id));
    }

    public ContainerConfigException Unhealthy(string id) =>
        new($"device {id} of {Resource} is unhealthy or gone; repair it, or delete the pod to get another");

    /// <summary>Whole devices, and thousandths of one more.</summary>
    public (long Count, long Share) Request(Pod pod) =>
        (
            pod.Spec.Reserved(Resource).Units,
            Resource == ResourceNames.Gpu ? pod.Spec.Reserved(ResourceNames.GpuMilli).Units : 0
        );

    /// <summary>The scheduler's choice; empty if there is none that fits the request.</summary>
    string[] Scheduled(Pod pod)
    {
        var (count, share) = Request(pod);
        var numbers = NodeDevices.Numbers(pod.Metadata.Annotations.GetValueOrDefault(Pod.DevicesAnnotation, ""));
        return
            Resource == ResourceNames.Gpu
            && numbers.Length == count + Math.Sign(share)
            && numbers.All(number => number < Ids.Count)
            ? [.. numbers.Select(number => Ids[number])]
            : [];
    }
}
