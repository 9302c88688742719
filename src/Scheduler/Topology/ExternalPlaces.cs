using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Schema;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Values;

namespace Orchestrator.Scheduler.Topology;

/// <summary>Where a CSI driver can serve a pod: it is registered, has room, and takes that many more volumes.</summary>
sealed class ExternalPlaces(ClusterState state)
{
    /// <summary>For each node and driver, the claims of its pods, once for each pod.</summary>
    readonly Dictionary<(string Node, string Driver), List<ResourceKey>> _claims = [];

    readonly Dictionary<ResourceKey, string?> _drivers = [];

    public void Take(ResourceKey claim, string node)
    {
        if (DriverOf(claim) is not { } driver)
            return;
        if (!_claims.TryGetValue((node, driver), out var claims))
            _claims[(node, driver)] = claims = [];
        claims.Add(claim);
    }

    public void Release(ResourceKey claim, string node)
    {
        if (DriverOf(claim) is { } driver)
            _claims.GetValueOrDefault((node, driver))?.Remove(claim);
    }

    /// <summary>A rule for each driver that the pod needs, and what to say if no node keeps it.</summary>
    public IEnumerable<(Func<Node, bool> Allows, string Otherwise)> Rules(Pod pod)
    {
        var claimed = pod.Claims().ToLookup(DriverOf);
        var inline = pod.Spec.Volumes.Select(volume => (ExternalSource.Of(volume, "") as CsiSource)?.Driver);
        foreach (var driver in claimed.Select(each => each.Key).Union(inline).OfType<string>())
        {
            yield return (
                node => CsiNode.Limit(state, node.Name, driver) is not null,
                $"CSI driver {driver} is not registered on a node that reaches its volumes"
            );
            yield return (
                node => IsWithinLimit(node.Name, driver, claimed[driver]),
                $"CSI driver {driver} takes no more volumes on a node that reaches them"
            );
        }
    }

    /// <summary>Whether the provisioner of an external class can create the claim's volume for a node.</summary>
    public Func<Node, bool> CanProvision(PersistentVolumeClaim claim, StorageClass provider)
    {
        if (!CsiDriver.Of(state, provider.Provisioner).ReportsCapacity)
            return provider.Allows;
        var wanted = ExternalStorage.SizeOf(claim.Spec.Resources.Requests);
        var topologies = state
            .All<Resource>(CsiDriver.CapacityStorageName)
            .Where(each => each.ExtensionText("storageClassName") == provider.Name)
            .Where(each =>
                Quantity.TryParse(
                    each.ExtensionText("maximumVolumeSize") ?? each.ExtensionText("capacity") ?? "",
                    out var room
                )
                && room >= wanted
            )
            .Select(each => FieldView.Of(each, "nodeTopology").As<LabelSelector>())
            .OfType<LabelSelector>()
            .ToList();
        return node => provider.Allows(node) && topologies.Exists(each => each.Matches(node.Metadata.Labels));
    }

    bool IsWithinLimit(string node, string driver, IEnumerable<ResourceKey> wanted)
    {
        var present = _claims.GetValueOrDefault((node, driver)) ?? [];
        return wanted.All(present.Contains) || present.Union(wanted).Count() <= CsiNode.Limit(state, node, driver);
    }

    /// <summary>The CSI driver of the claim's volume, or of the one that it will get; null for any other.</summary>
    string? DriverOf(ResourceKey key)
    {
        if (!_drivers.TryGetValue(key, out var driver))
            _drivers[key] = driver = state.Find(key) is PersistentVolumeClaim claim ? Find(claim) : null;
        return driver;

        string? Find(PersistentVolumeClaim claim)
        {
            if (claim.Spec.VolumeName is { } name)
                return state.Find<PersistentVolume>(PersistentVolume.KindName, "", name) is { } volume
                    ? (ExternalSource.Of(volume.Spec) as CsiSource)?.Driver
                    : null;
            return
                ExternalStorage.ExternalClassOf(state, claim) is { } provider
                && !provider.Metadata.Annotations.ContainsKey(ExternalStorage.ProvisionerAnnotation)
                ? provider.Provisioner
                : null;
        }
    }
}
