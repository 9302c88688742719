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
public sealed record Kind(string ApiVersion, string Name, bool UserWritten, JsonTypeInfo Schema);

/// <summary>The kinds that have a record. Objects of any other are <see cref="Unstructured"/>.</summary>
public static class Kinds
{
    public static IReadOnlyList<Kind> All { get; } =
    [
        new("acme.cert-manager.io/v1", Challenge.KindName, false, ModelJson.SchemaOf<Challenge>()),
        new("cert-manager.io/v1", ClusterIssuer.KindName, true, ModelJson.SchemaOf<ClusterIssuer>()),
        new("v1", ConfigMap.KindName, true, ModelJson.SchemaOf<ConfigMap>()),
        new("apps/v1", ControllerRevision.KindName, false, ModelJson.SchemaOf<ControllerRevision>()),
        new("batch/v1", CronJob.KindName, true, ModelJson.SchemaOf<CronJob>()),
        new("apps/v1", DaemonSet.KindName, true, ModelJson.SchemaOf<DaemonSet>()),
        new("apps/v1", Deployment.KindName, true, ModelJson.SchemaOf<Deployment>()),
        new("discovery.k8s.io/v1", EndpointSlice.KindName, true, ModelJson.SchemaOf<EndpointSlice>()),
        new("gateway.networking.k8s.io/v1", Gateway.KindName, true, ModelJson.SchemaOf<Gateway>()),
        new("autoscaling/v2", HorizontalPodAutoscaler.KindName, true, ModelJson.SchemaOf<HorizontalPodAutoscaler>()),
        new("gateway.networking.k8s.io/v1", HttpRoute.KindName, true, ModelJson.SchemaOf<HttpRoute>()),
        new("networking.k8s.io/v1", Services.Ingress.KindName, true, ModelJson.SchemaOf<Services.Ingress>()),
        new("metallb.io/v1beta1", IpAddressPool.KindName, true, ModelJson.SchemaOf<IpAddressPool>()),
        new("batch/v1", Job.KindName, true, ModelJson.SchemaOf<Job>()),
        new("v1", LimitRange.KindName, true, ModelJson.SchemaOf<LimitRange>()),
        new("v1", Meta.Namespace.KindName, true, ModelJson.SchemaOf<Meta.Namespace>()),
        new("networking.k8s.io/v1", NetworkPolicy.KindName, true, ModelJson.SchemaOf<NetworkPolicy>()),
        new("v1", Node.KindName, true, ModelJson.SchemaOf<Node>()),
        new("v1", PersistentVolume.KindName, true, ModelJson.SchemaOf<PersistentVolume>()),
        new("v1", PersistentVolumeClaim.KindName, true, ModelJson.SchemaOf<PersistentVolumeClaim>()),
        new("v1", Pod.KindName, true, ModelJson.SchemaOf<Pod>()),
        new("policy/v1", PodDisruptionBudget.KindName, true, ModelJson.SchemaOf<PodDisruptionBudget>()),
        new("scheduling.x-k8s.io/v1alpha1", PodGroup.KindName, true, ModelJson.SchemaOf<PodGroup>()),
        new("scheduling.k8s.io/v1", PriorityClass.KindName, true, ModelJson.SchemaOf<PriorityClass>()),
        new("internal/v1", Record.KindName, false, ModelJson.SchemaOf<Record>()),
        new("apps/v1", ReplicaSet.KindName, true, ModelJson.SchemaOf<ReplicaSet>()),
        new("v1", ReplicationController.KindName, true, ModelJson.SchemaOf<ReplicationController>()),
        new("v1", ResourceQuota.KindName, true, ModelJson.SchemaOf<ResourceQuota>()),
        new("v1", Secret.KindName, true, ModelJson.SchemaOf<Secret>()),
        new("v1", Service.KindName, true, ModelJson.SchemaOf<Service>()),
        new("storage.k8s.io/v1", StorageClass.KindName, true, ModelJson.SchemaOf<StorageClass>()),
        new("apps/v1", StatefulSet.KindName, true, ModelJson.SchemaOf<StatefulSet>()),
        new(VolumeOperations.ApiVersion, BackupLocation.KindName, true, ModelJson.SchemaOf<BackupLocation>()),
        new(VolumeOperations.ApiVersion, VolumeBackup.KindName, true, ModelJson.SchemaOf<VolumeBackup>()),
        new(VolumeOperations.ApiVersion, VolumeBackupSchedule.KindName, true, ModelJson.SchemaOf<VolumeBackupSchedule>()),
        new(VolumeOperations.ApiVersion, VolumeMove.KindName, true, ModelJson.SchemaOf<VolumeMove>()),
        new(VolumeOperations.ApiVersion, VolumeRestore.KindName, true, ModelJson.SchemaOf<VolumeRestore>()),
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
