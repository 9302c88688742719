using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;

namespace Orchestrator.NodeAgent.Devices;

/// <summary>The devices of one resource that a pod holds until it ends.</summary>
/// <param name="Share">Thousandths of the last device; 0 if all are whole.</param>
sealed record DeviceGrant(string PodUid, string Resource, IReadOnlyList<string> Ids, long Share)
{
    public const int Whole = 1000;

    /// <summary>The extended resources that a container requests. A share counts as a GPU.</summary>
    public static IEnumerable<string> ResourcesOf(Container container) =>
        container
            .Resources.Requests.Keys.Union(container.Resources.Limits.Keys)
            .Where(name => NodeDevices.IsExtendedResource(name) && container.Resources.RequestOf(name).Units > 0)
            .Select(name => name == ResourceNames.GpuMilli ? ResourceNames.Gpu : name)
            .Distinct();

    /// <summary>How many thousandths of a device the pod holds.</summary>
    public long UseOf(string id) =>
        !Ids.Contains(id) ? 0
        : Share > 0 && Ids[^1] == id ? Share
        : Whole;

    /// <summary>Containers that run together get different whole devices. An init container borrows those of later ones.</summary>
    public IReadOnlyList<string> IdsOf(PodSpec spec, Container container)
    {
        var taken = spec.AllContainers()
            .TakeWhile(each => each.Name != container.Name)
            .Where(each => each.IsSidecar() || spec.Containers.Contains(each))
            .Sum(Count);
        var whole = Ids.Skip(taken).Take(Count(container));
        return Share > 0 && container.Resources.RequestOf(ResourceNames.GpuMilli).Units > 0
            ? [.. whole, Ids[^1]]
            : [.. whole];

        int Count(Container each) => (int)each.Resources.RequestOf(Resource).Units;
    }
}
