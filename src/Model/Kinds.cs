using System.Text.Json.Serialization.Metadata;
using Orchestrator.Model.Autoscaling;
using Orchestrator.Model.Certificates;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Gateways;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.Services;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Model;

/// <summary>The record of a kind. Its other names and its scope are in the API's registry.</summary>
/// <param name="UserWritten">Whether a manifest may hold one.</param>
public sealed record Kind(string ApiVersion, string Name, bool UserWritten, Type Type)
{
    /// <summary>Built on first use: building those of all kinds takes a third of a CLI command's time.</summary>
    public JsonTypeInfo Schema => ModelJson.SchemaOf(Type);
}

/// <summary>The kinds that have a record. Objects of any other are <see cref="Unstructured"/>.</summary>
public static class Kinds
{
    public static IReadOnlyList<Kind> All { get; } =
    [
        new("acme.cert-manager.io/v1", Challenge.KindName, false, typeof(Challenge)),
        new("cert-manager.io/v1", ClusterIssuer.KindName, true, typeof(ClusterIssuer)),
        new("v1", ConfigMap.KindName, true, typeof(ConfigMap)),
        new("apps/v1", ControllerRevision.KindName, false, typeof(ControllerRevision)),
        new("batch/v1", CronJob.KindName, true, typeof(CronJob)),
        new("apps/v1", DaemonSet.KindName, true, typeof(DaemonSet)),
        new("apps/v1", Deployment.KindName, true, typeof(Deployment)),
        new("discovery.k8s.io/v1", EndpointSlice.KindName, true, typeof(EndpointSlice)),
        new("gateway.networking.k8s.io/v1", Gateway.KindName, true, typeof(Gateway)),
        new("autoscaling/v2", HorizontalPodAutoscaler.KindName, true, typeof(HorizontalPodAutoscaler)),
        new("gateway.networking.k8s.io/v1", HttpRoute.KindName, true, typeof(HttpRoute)),
        new("networking.k8s.io/v1", Services.Ingress.KindName, true, typeof(Services.Ingress)),
        new("metallb.io/v1beta1", IpAddressPool.KindName, true, typeof(IpAddressPool)),
        new("batch/v1", Job.KindName, true, typeof(Job)),
        new("v1", LimitRange.KindName, true, typeof(LimitRange)),
        new("v1", Meta.Namespace.KindName, true, typeof(Meta.Namespace)),
        new("networking.k8s.io/v1", NetworkPolicy.KindName, true, typeof(NetworkPolicy)),
        new("v1", Node.KindName, true, typeof(Node)),
        new("v1", PersistentVolume.KindName, true, typeof(PersistentVolume)),
        new("v1", PersistentVolumeClaim.KindName, true, typeof(PersistentVolumeClaim)),
        new("v1", Pod.KindName, true, typeof(Pod)),
        new("policy/v1", PodDisruptionBudget.KindName, true, typeof(PodDisruptionBudget)),
        new("scheduling.x-k8s.io/v1alpha1", PodGroup.KindName, true, typeof(PodGroup)),
        new("scheduling.k8s.io/v1", PriorityClass.KindName, true, typeof(PriorityClass)),
        new("internal/v1", Record.KindName, false, typeof(Record)),
        new("apps/v1", ReplicaSet.KindName, true, typeof(ReplicaSet)),
        new("v1", ReplicationController.KindName, true, typeof(ReplicationController)),
        new("v1", ResourceQuota.KindName, true, typeof(ResourceQuota)),
        new("v1", Secret.KindName, true, typeof(Secret)),
        new("v1", Service.KindName, true, typeof(Service)),
        new("storage.k8s.io/v1", StorageClass.KindName, true, typeof(StorageClass)),
        new("apps/v1", StatefulSet.KindName, true, typeof(StatefulSet)),
        new(VolumeOperations.ApiVersion, BackupLocation.KindName, true, typeof(BackupLocation)),
        new(VolumeOperations.ApiVersion, VolumeBackup.KindName, true, typeof(VolumeBackup)),
        new(VolumeOperations.ApiVersion, VolumeBackupSchedule.KindName, true, typeof(VolumeBackupSchedule)),
        new(VolumeOperations.ApiVersion, VolumeMove.KindName, true, typeof(VolumeMove)),
        new(VolumeOperations.ApiVersion, VolumeRestore.KindName, true, typeof(VolumeRestore)),
    ];

    static readonly Dictionary<string, Kind> ByName = All.ToDictionary(kind => kind.Name, StringComparer.Ordinal);

    /// <summary>The kind of exactly this name (<c>Deployment</c>), or null.</summary>
    public static Kind? Find(string name) => ByName.GetValueOrDefault(name);

    /// <summary>The kind of this name if it is also of this API group, or null.</summary>
    public static Kind? Find(string apiVersion, string name) =>
        Find(name) is { } kind && GroupOf(kind.ApiVersion).SequenceEqual(GroupOf(apiVersion)) ? kind : null;

    /// <summary>
    /// What stands for a kind in a <see cref="ResourceKey"/>: <c>Kind.group</c>. Kinds of the core group have their bare name, and so have those with a record,
    /// which were stored before keys had groups.
    /// </summary>
    public static string StorageName(string apiVersion, string name) =>
        Find(apiVersion, name) is not null || (GroupOf(apiVersion).IsEmpty && Find(name) is null) ? name : $"{name}.{GroupOf(apiVersion)}";

    static ReadOnlySpan<char> GroupOf(string apiVersion) => apiVersion.AsSpan(..Math.Max(0, apiVersion.IndexOf('/', StringComparison.Ordinal)));
}
