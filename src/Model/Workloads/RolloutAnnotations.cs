namespace Orchestrator.Model.Workloads;

/// <summary>What is noted of rollouts on deployments and on the ReplicaSets that are their revisions.</summary>
public static class RolloutAnnotations
{
    /// <summary>The number of a revision, from 1; on the deployment, of the one that it asks for. The same as upstream's.</summary>
    public const string Revision = "deployment.kubernetes.io/revision";

    /// <summary>Why somebody made a revision, in their own words. The same as upstream's.</summary>
    public const string ChangeCause = "kubernetes.io/change-cause";

    /// <summary>On a pod template: makes a new revision of what is otherwise the same. The same as kubectl's.</summary>
    public const string RestartedAt = "kubectl.kubernetes.io/restartedAt";

    /// <summary>
    /// On a deployment: with <c>"true"</c>, when a rollout makes no progress within progressDeadlineSeconds or its pods
    /// crash again and again, the last revision that was once complete takes its place. The deployment's own spec stays as it was written, so that nothing that is applied again fights with it:
    /// another template begins the next try.
    /// </summary>
    public const string AutoRollback = "rollout.orchestrator/auto-rollback";

    /// <summary>On a ReplicaSet: it had all its pods available once, at this time.</summary>
    public const string Completed = "rollout.orchestrator/completed";

    /// <summary>On a ReplicaSet: its rollout has failed, and why. Taken off when the deployment asks for another template.</summary>
    public const string Failed = "rollout.orchestrator/failed";

    /// <summary>On a ReplicaSet, beside <see cref="Failed"/>: what was measured, if the reason alone does not tell.</summary>
    public const string FailureDetail = "rollout.orchestrator/failure-detail";

    /// <summary>On a replaced ReplicaSet: the outside images that its ready pods ran, as NAME@DIGEST with commas between.</summary>
    public const string Images = "rollout.orchestrator/images";

    /// <summary>
    /// On a Deployment: Ingresses of its namespace, with commas between. Until a new revision is complete, it is rolled back if their
    /// error rate jumps, or if a container exits after it has begun to serve.
    /// </summary>
    public const string MonitorRoutes = "rollout.orchestrator/monitor-routes";

    /// <summary>On the template of a revision that a config change has superseded. In a legacy revision: the versions of its ConfigMaps and Secrets.</summary>
    public const string Content = "rollout.orchestrator/content";

    /// <summary>On a ReplicaSet or ControllerRevision: a hash of the ConfigMap and Secret values that its pods read. Removed when one of them changes.</summary>
    public const string ConfigDigest = "rollout.orchestrator/config-digest";

    /// <summary>On a Deployment, StatefulSet or DaemonSet: <c>"false"</c> keeps its pods running when a ConfigMap or Secret changes, and <c>"true"</c> replaces them.</summary>
    public const string OnConfigChange = "rollout.orchestrator/on-config-change";

    public static bool RollsOnConfigChange(Meta.Resource workload) => WorkloadSettings.IsOn(workload, OnConfigChange);

    public static long RevisionOf(Meta.Resource resource) => long.TryParse(resource.Metadata.Annotations.GetValueOrDefault(Revision), out var revision) ? revision : 0;

    public static bool RollsBack(Deployment deployment) => WorkloadSettings.IsOn(deployment, AutoRollback);
}

/// <summary>The types of a deployment's conditions, and the reasons that programs look for. Source: Kubernetes, pkg/controller/deployment/util.</summary>
public static class DeploymentConditions
{
    public const string Available = "Available";
    public const string Progressing = "Progressing";
    public const string ReplicaFailure = "ReplicaFailure";

    /// <summary>The newest revision has all its pods, and no other has any.</summary>
    public const string Complete = "NewReplicaSetAvailable";

    public const string Updated = "ReplicaSetUpdated";
    public const string Created = "NewReplicaSetCreated";
    public const string Found = "FoundNewReplicaSet";
    public const string Paused = "DeploymentPaused";
    public const string Resumed = "DeploymentResumed";
    public const string DeadlineExceeded = "ProgressDeadlineExceeded";

    /// <summary>Not upstream's: the newest revision gets a share of the requests, and it is not over yet.</summary>
    public const string CanaryStep = "CanaryStep";

    /// <summary>The cause of a rollback: the newest revision's pods crash again and again.</summary>
    public const string PodsCrash = "PodsCrash";

    /// <summary>The cause of a rollback: the error rate of the monitored routes has jumped since the newest revision began to serve.</summary>
    public const string RequestsFail = "RequestsFail";
}
