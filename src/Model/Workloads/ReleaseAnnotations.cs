namespace Orchestrator.Model.Workloads;

/// <summary>What <c>orch deploy</c> notes on the objects of a release. None is on a pod template, so none restarts a pod.</summary>
public static class ReleaseAnnotations
{
    /// <summary>On workloads, Ingresses and Services: <see cref="Deploy"/> or <see cref="Rollback"/>.</summary>
    public const string AppliedBy = "deploy.orchestrator/applied-by";

    public const string Deploy = "deploy",
        Rollback = "rollback";

    /// <summary>On the Secrets that hold releases: their project.</summary>
    public const string ReleaseOfLabel = "deploy.orchestrator/release-of";

    /// <summary>On a workload that was scaled: the number of replicas in the Compose file.</summary>
    public const string FileReplicas = "deploy.orchestrator/file-replicas";
}
