using Orchestrator.Model.Meta;
using Orchestrator.Model.Storage.Operations;

namespace Orchestrator.Model.Tables;

/// <summary>What a list of objects shows of each: kubectl's columns wherever it has them.</summary>
/// <param name="Wide">Shown only when a wide table is asked for.</param>
public sealed record Column(string Name, Func<Resource, DateTimeOffset, string> Cell, bool Wide = false);

/// <summary>The columns of each kind.</summary>
public static class Table
{
    const string None = "<none>";

    /// <summary>The columns of a kind, the wide ones included.</summary>
    /// <param name="kind">As in a <see cref="ResourceKey"/>.</param>
    public static IReadOnlyList<Column> Of(string kind) => kind == TransientKinds.Event ? UnstructuredColumns.Event : [Name, .. Own(kind), .. Wide(kind)];

    static readonly Column Name = new("NAME", static (resource, _) => resource.Name);

    static readonly Column Age = new("AGE", static (resource, now) =>
        resource.Metadata.CreationTimestamp is { } created ? Durations.Text(now - created) : "<unknown>");

    static IReadOnlyList<Column> Own(string kind) => kind switch
    {
        Pods.Pod.KindName => [.. PodColumns.Own, Age],
        Workloads.Deployment.KindName => [.. WorkloadColumns.Deployment, Age],
        Workloads.StatefulSet.KindName => [.. WorkloadColumns.StatefulSet, Age],
        Workloads.DaemonSet.KindName => [.. WorkloadColumns.DaemonSet, Age],
        Workloads.ControllerRevision.KindName => [.. WorkloadColumns.Revision, Age],
        Workloads.Job.KindName => [.. BatchColumns.Job, Age],
        Workloads.CronJob.KindName => [.. BatchColumns.CronJob, Age],
        Workloads.ReplicaSet.KindName or Workloads.ReplicationController.KindName =>
            [.. WorkloadColumns.ReplicaSet, Age],
        Autoscaling.HorizontalPodAutoscaler.KindName => [.. AutoscalerColumns.Own, Age],
        Configuration.ConfigMap.KindName => [ConfigurationColumns.ConfigMapData, Age],
        Storage.PersistentVolumeClaim.KindName => [StorageColumns.ClaimStatus, StorageColumns.ClaimVolume, StorageColumns.ClaimCapacity, StorageColumns.ClaimModes, Age],
        Storage.StorageClass.KindName => [StorageColumns.ClassProvisioner, StorageColumns.ClassPolicy, StorageColumns.ClassBinding, Age],
        Storage.PersistentVolume.KindName => [StorageColumns.VolumeCapacity, StorageColumns.VolumeModes, StorageColumns.VolumePolicy, StorageColumns.VolumeStatus, StorageColumns.VolumeClaim, Age],
        VolumeMove.KindName => [.. VolumeOperationColumns.Move, Age],
        VolumeBackup.KindName => [.. VolumeOperationColumns.Backup, Age],
        VolumeRestore.KindName => [.. VolumeOperationColumns.Restore, Age],
        VolumeBackupSchedule.KindName => [.. VolumeOperationColumns.Schedule, Age],
        BackupLocation.KindName => [.. VolumeOperationColumns.Location, Age],
        _ when AddOnColumns.Of(kind) is { } columns => [.. columns, Age],
        Configuration.Secret.KindName => [ConfigurationColumns.SecretType, ConfigurationColumns.SecretData, Age],
        Services.Service.KindName => [ServiceColumns.Type, ServiceColumns.ClusterIp, ServiceColumns.ExternalIp, ServiceColumns.Ports, Age],
        Services.EndpointSlice.KindName => [ServiceColumns.Addresses, Age],
        Services.Ingress.KindName => [ServiceColumns.Class, ServiceColumns.Hosts, ServiceColumns.Address, ServiceColumns.WebPorts, Age],
        Gateways.Gateway.KindName => [GatewayColumns.Class, GatewayColumns.Address, GatewayColumns.Programmed, Age],
        Gateways.HttpRoute.KindName => [GatewayColumns.Hostnames, Age],
        Services.IpAddressPool.KindName => [new Column("AUTO ASSIGN", static (resource, _) => ((Services.IpAddressPool)resource).Spec.AutoAssign ? "true" : "false"), new Column("ADDRESSES", static (resource, _) => string.Join(',', ((Services.IpAddressPool)resource).Spec.Addresses)), Age],
        Policies.NetworkPolicy.KindName => [PolicyColumns.PodSelector, Age],
        Scheduling.PodDisruptionBudget.KindName => [.. SchedulingColumns.Budget, Age],
        Scheduling.PriorityClass.KindName => [.. SchedulingColumns.Priority, Age, SchedulingColumns.Preemption],
        Scheduling.ResourceQuota.KindName => [.. SchedulingColumns.Quota, Age],
        Nodes.Node.KindName => [.. NodeColumns.Own, Age, NodeColumns.Version],
        Meta.Namespace.KindName => [new Column("STATUS", static (resource, _) => ((Meta.Namespace)resource).Status.Phase ?? "Active"), Age],
        _ => [.. UnstructuredColumns.Of(kind), Age],
    };

    static IReadOnlyList<Column> Wide(string kind) => kind switch
    {
        Pods.Pod.KindName => PodColumns.Wide,
        Workloads.Deployment.KindName => WorkloadColumns.WideDeployment,
        Workloads.StatefulSet.KindName => WorkloadColumns.WideTemplate(static resource => ((Workloads.StatefulSet)resource).Spec.Template),
        Workloads.DaemonSet.KindName => WorkloadColumns.WideTemplate(static resource => ((Workloads.DaemonSet)resource).Spec.Template),
        Workloads.Job.KindName => WorkloadColumns.WideTemplate(static resource => ((Workloads.Job)resource).Spec.Template),
        Workloads.CronJob.KindName => WorkloadColumns.WideTemplate(static resource => ((Workloads.CronJob)resource).Spec.JobTemplate.Spec.Template),
        Services.Service.KindName => [ServiceColumns.Selector],
        Nodes.Node.KindName => NodeColumns.Wide,
        VolumeMove.KindName or VolumeBackup.KindName or VolumeRestore.KindName => [VolumeOperationColumns.Message],
        _ => [],
    };

    internal static string OrNone(string? text) => string.IsNullOrEmpty(text) ? None : text;

    internal static string Pairs(IReadOnlyDictionary<string, string> pairs) =>
        OrNone(string.Join(',', pairs.OrderBy(pair => pair.Key, StringComparer.Ordinal).Select(pair => $"{pair.Key}={pair.Value}")));
}
