using Orchestrator.Contracts;
using Orchestrator.Model.Autoscaling;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Values;
using Orchestrator.Model.Workloads;

namespace Orchestrator.ApiServer.Prometheus;

/// <summary>The state of objects, under the names and labels of kube-state-metrics 2.</summary>
static class StateMetrics
{
    static readonly KindMetrics<Pod> Pods = new(Pod.KindName);
    static readonly KindMetrics<Node> Nodes = new(Node.KindName);
    static readonly KindMetrics<Deployment> Deployments = new(Deployment.KindName);
    static readonly KindMetrics<ReplicaSet> ReplicaSets = new(ReplicaSet.KindName);
    static readonly KindMetrics<StatefulSet> StatefulSets = new(StatefulSet.KindName);
    static readonly KindMetrics<DaemonSet> DaemonSets = new(DaemonSet.KindName);
    static readonly KindMetrics<Job> Jobs = new(Job.KindName, "job_name");
    static readonly KindMetrics<CronJob> CronJobs = new(CronJob.KindName);
    static readonly KindMetrics<PersistentVolumeClaim> Claims = new(PersistentVolumeClaim.KindName);
    static readonly KindMetrics<HorizontalPodAutoscaler> Autoscalers = new(HorizontalPodAutoscaler.KindName);

    public static IReadOnlyList<MetricFamily> Families { get; } =
    [
        Pods.Many("info", "Always 1; the labels describe the pod.", pod => [Info(pod)]),
        Pods.Many("owner", "Always 1; one series for each owner.", Owners),
        Pods.One("created", "Creation time, in Unix seconds.", pod => Seconds(pod.Metadata.CreationTimestamp)),
        Pods.One("start_time", "Start time, in Unix seconds.", pod => Seconds(pod.Status.StartTime)),
        Pods.Many("status_phase", "1 for the current phase.", pod => OneOf("phase", pod.Status.Phase)),
        Pods.Many("status_ready", "1 for the status of Ready.", pod =>
            Truth(pod.Status.Conditions, PodConditions.Ready)
        ),
        Pods.Many("status_scheduled", "1 for the status of PodScheduled.", pod =>
            Truth(pod.Status.Conditions, PodConditions.PodScheduled)
        ),
        Containers("info", "Always 1; the labels name the image.", each =>
            new(1, [("image", each.Image), ("image_id", each.ImageId)])
        ),
        Containers("status_ready", "1 if it is ready.", each => Flag(each.Ready)),
        Containers("status_running", "1 if it is running.", each => Flag(each.State.Running is not null)),
        Containers("status_waiting", "1 if it is waiting.", each => Flag(each.State.Waiting is not null)),
        Containers("status_terminated", "1 if it has terminated.", each => Flag(each.State.Terminated is not null)),
        Containers("status_restarts_total", "Restarts.", each => new(each.RestartCount, [])),
        Containers("status_waiting_reason", "1 for the reason it waits.", each => Reason(each.State.Waiting?.Reason)),
        Containers("status_terminated_reason", "1 for the reason it terminated.", each =>
            Reason(each.State.Terminated?.Reason)
        ),
        Containers("status_last_terminated_reason", "1 for the reason its previous run ended.", each =>
            Reason(each.LastState.Terminated?.Reason)
        ),
        Pods.Many("container_resource_requests", "Requested cores, bytes or devices.", pod =>
            Resources(pod, each =>
                each.Limits.Keys.Union(each.Requests.Keys).ToDictionary(name => name, each.RequestOf)
            )
        ),
        Pods.Many("container_resource_limits", "Limits in cores, bytes or devices.", pod =>
            Resources(pod, each => each.Limits)
        ),
        Nodes.Many("info", "Always 1; the labels describe the node.", node => [Info(node)]),
        Nodes.One("spec_unschedulable", "1 if it is cordoned.", node => node.Spec.Unschedulable ? 1 : 0),
        Nodes.Many("spec_taint", "Always 1; one series for each taint.", node =>
            node.Spec.Taints.Select(each => new MetricSample(
                1,
                [("key", each.Key), ("value", each.Value), ("effect", $"{each.Effect}")]
            ))
        ),
        Nodes.Many("status_condition", "1 for each condition's status.", node => Conditions(node.Status.Conditions)),
        Nodes.Many("status_capacity", "Capacity in cores, bytes or devices.", node => Amounts(node.Status.Capacity)),
        Nodes.Many("status_allocatable", "The capacity that is available to pods.", node =>
            Amounts(node.Status.Allocatable)
        ),
        Deployments.One("spec_replicas", "Desired pods.", each => each.Spec.Replicas ?? 1),
        Deployments.One("spec_paused", "1 if it is paused.", each => each.Spec.Paused ? 1 : 0),
        Deployments.One("status_replicas", "Pods.", each => each.Status.Replicas),
        Deployments.One("status_replicas_ready", "Ready pods.", each => each.Status.ReadyReplicas),
        Deployments.One("status_replicas_available", "Available pods.", each => each.Status.AvailableReplicas),
        Deployments.One("status_replicas_unavailable", "Unavailable pods.", each => each.Status.UnavailableReplicas),
        Deployments.One("status_replicas_updated", "Pods of the latest template.", each => each.Status.UpdatedReplicas),
        Deployments.Many("status_condition", "1 for each condition's status.", each =>
            Conditions(each.Status.Conditions)
        ),
        Deployments.One("metadata_generation", "Generation of the spec.", each => each.Metadata.Generation),
        Deployments.One("status_observed_generation", "Generation the controller has seen.", each =>
            each.Status.ObservedGeneration
        ),
        ReplicaSets.Many("owner", "Always 1; one series for each owner.", Owners),
        ReplicaSets.One("spec_replicas", "Desired pods.", each => each.Spec.Replicas ?? 1),
        ReplicaSets.One("status_ready_replicas", "Ready pods.", each => each.Status.ReadyReplicas),
        StatefulSets.One("replicas", "Desired pods.", each => each.Spec.Replicas ?? 1),
        StatefulSets.One("status_replicas", "Pods.", each => each.Status.Replicas),
        StatefulSets.One("status_replicas_ready", "Ready pods.", each => each.Status.ReadyReplicas),
        StatefulSets.One("status_replicas_updated", "Pods of the latest template.", each =>
            each.Status.UpdatedReplicas
        ),
        StatefulSets.One("metadata_generation", "Generation of the spec.", each => each.Metadata.Generation),
        StatefulSets.One("status_observed_generation", "Generation the controller has seen.", each =>
            each.Status.ObservedGeneration
        ),
        DaemonSets.One("status_desired_number_scheduled", "Nodes that should run its pod.", each =>
            each.Status.DesiredNumberScheduled
        ),
        DaemonSets.One("status_current_number_scheduled", "Nodes that have its pod.", each =>
            each.Status.CurrentNumberScheduled
        ),
        DaemonSets.One("status_updated_number_scheduled", "Nodes with a pod of the latest template.", each =>
            each.Status.UpdatedNumberScheduled
        ),
        DaemonSets.One("status_number_ready", "Nodes with a ready pod.", each => each.Status.NumberReady),
        DaemonSets.One("status_number_available", "Nodes with an available pod.", each => each.Status.NumberAvailable),
        DaemonSets.One("status_number_misscheduled", "Nodes that have its pod but should not.", each =>
            each.Status.NumberMisscheduled
        ),
        Jobs.Many("owner", "Always 1; one series for each owner.", Owners),
        Jobs.One("status_active", "Active pods.", each => each.Status.Active),
        Jobs.One("status_succeeded", "Pods that succeeded.", each => each.Status.Succeeded),
        Jobs.One("status_failed", "Pods that failed.", each => each.Status.Failed),
        Jobs.One("status_start_time", "Start time, in Unix seconds.", each => Seconds(each.Status.StartTime)),
        Jobs.Many("complete", "1 for the status of Complete.", each =>
            Truth(each.Status.Conditions, JobConditions.Complete)
        ),
        Jobs.Many("failed", "1 for the status of Failed.", each => Truth(each.Status.Conditions, JobConditions.Failed)),
        CronJobs.One("spec_suspend", "1 if it is suspended.", each => each.Spec.Suspend ? 1 : 0),
        CronJobs.One("status_active", "Running Jobs.", each => each.Status.Active.Count),
        CronJobs.One("status_last_schedule_time", "Last run, in Unix seconds.", each =>
            Seconds(each.Status.LastScheduleTime)
        ),
        CronJobs.One("status_last_successful_time", "Last success, in Unix seconds.", each =>
            Seconds(each.Status.LastSuccessfulTime)
        ),
        Claims.Many("info", "Always 1; the labels name its class and volume.", each =>
            [new(1, [("storageclass", each.Spec.StorageClassName), ("volumename", each.Spec.VolumeName)])]
        ),
        Claims.Many("status_phase", "1 for the current phase.", each => OneOf("phase", each.Status.Phase)),
        Claims.One("resource_requests_storage_bytes", "Requested size.", each =>
            each.Spec.Resources.Requests.GetValueOrDefault(ResourceNames.Storage).Units
        ),
        Autoscalers.One("spec_min_replicas", "Lower limit of pods.", each => each.Spec.MinReplicas),
        Autoscalers.One("spec_max_replicas", "Upper limit of pods.", each => each.Spec.MaxReplicas),
        Autoscalers.One("status_current_replicas", "Pods.", each => each.Status.CurrentReplicas),
        Autoscalers.One("status_desired_replicas", "Desired pods.", each => each.Status.DesiredReplicas),
    ];

    static MetricFamily Containers(string name, string help, Func<ContainerStatus, MetricSample?> sample) =>
        Pods.Many($"container_{name}", help, pod =>
            from container in pod.Status.ContainerStatuses
            let found = sample(container)
            where found is not null
            select Labelled(found.Value, ("container", container.Name))
        );

    static MetricSample Info(Pod pod) =>
        new(
            1,
            [
                ("node", pod.Spec.NodeName),
                ("host_ip", pod.Status.HostIp),
                ("pod_ip", pod.Status.PodIp),
                ("created_by_kind", pod.Metadata.Controller()?.Kind),
                ("created_by_name", pod.Metadata.Controller()?.Name),
                ("host_network", pod.Spec.HostNetwork ? "true" : "false"),
            ]
        );

    static MetricSample Info(Node node) =>
        new(
            1,
            [
                ("internal_ip", node.Status.InternalIp()),
                ("pod_cidr", node.Spec.PodCidr),
                ("kernel_version", node.Status.NodeInfo.KernelVersion),
                ("os_image", node.Status.NodeInfo.OsImage),
                ("container_runtime_version", node.Status.NodeInfo.ContainerRuntimeVersion),
            ]
        );

    static IEnumerable<MetricSample> Owners(Resource resource) =>
        resource
            .Metadata.OwnerReferences.Select(each =>
                (each.Kind, each.Name, Controller: each.Controller == true ? "true" : "false")
            )
            .Distinct()
            .DefaultIfEmpty((Kind: "", Name: "", Controller: ""))
            .Select(each => new MetricSample(
                1,
                [("owner_kind", each.Kind), ("owner_name", each.Name), ("owner_is_controller", each.Controller)]
            ));

    static IEnumerable<MetricSample> Resources(
        Pod pod,
        Func<ResourceRequirements, IReadOnlyDictionary<string, Quantity>> amounts
    ) =>
        from container in pod.Spec.Containers
        from sample in Amounts(amounts(container.Resources))
        select Labelled(sample, ("container", container.Name), ("node", pod.Spec.NodeName));

    static IEnumerable<MetricSample> Amounts(IReadOnlyDictionary<string, Quantity> amounts) =>
        from amount in amounts
        let unit = amount.Key switch
        {
            ResourceNames.Cpu => "core",
            ResourceNames.Memory or ResourceNames.EphemeralStorage => "byte",
            _ => "integer",
        }
        let resource = string.Concat(amount.Key.Select(each => char.IsAsciiLetterOrDigit(each) ? each : '_'))
        select new MetricSample((double)amount.Value.Value, [("resource", resource), ("unit", unit)]);

    static IEnumerable<MetricSample> Conditions(IReadOnlyList<Condition> conditions) =>
        conditions.SelectMany(each =>
            Statuses("status", each).Select(sample => Labelled(sample, ("condition", each.Type)))
        );

    static IEnumerable<MetricSample> Truth(IReadOnlyList<Condition> conditions, string type) =>
        conditions.Find(type) is { } condition ? Statuses("condition", condition) : [];

    static IEnumerable<MetricSample> Statuses(string label, Condition condition) =>
        Enum.GetValues<ConditionStatus>()
            .Select(each => new MetricSample(
                each == condition.Status ? 1 : 0,
                [(label, $"{each}".ToLowerInvariant())]
            ));

    static IEnumerable<MetricSample> OneOf<T>(string label, T current)
        where T : struct, Enum =>
        Enum.GetValues<T>().Select(each => new MetricSample(each.Equals(current) ? 1 : 0, [(label, $"{each}")]));

    static MetricSample Flag(bool isSet) => new(isSet ? 1 : 0, []);

    static MetricSample? Reason(string? reason) => reason is null ? null : new(1, [("reason", reason)]);

    static double? Seconds(DateTimeOffset? time) => time?.ToUnixTimeSeconds();

    static MetricSample Labelled(MetricSample sample, params (string, string?)[] labels) =>
        sample with
        {
            Labels = [.. labels, .. sample.Labels],
        };

    /// <param name="nameLabel">The label for the object's name, if that is not its kind.</param>
    sealed class KindMetrics<T>(string kind, string? nameLabel = null)
        where T : Resource
    {
        readonly string _kind = kind.ToLowerInvariant();

        public MetricFamily One(string name, string help, Func<T, double?> value) =>
            Many(name, help, each => value(each) is { } known ? [new(known, [])] : []);

        public MetricFamily Many(string name, string help, Func<T, IEnumerable<MetricSample>> samples) =>
            new($"kube_{_kind}_{name}", help, source =>
                from resource in source.State.All<T>(kind)
                let identity = Identity(resource)
                from sample in samples(resource)
                select Labelled(sample, identity)
            );

        (string, string?)[] Identity(T resource) =>
            resource switch
            {
                Node => [(_kind, resource.Name)],
                Pod => [("namespace", resource.Namespace), (_kind, resource.Name), ("uid", resource.Metadata.Uid)],
                _ => [("namespace", resource.Namespace), (nameLabel ?? _kind, resource.Name)],
            };
    }
}
