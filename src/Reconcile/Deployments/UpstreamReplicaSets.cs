using System.Globalization;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Reconcile.Deployments;

/// <summary>What kubectl and Helm read from a Deployment's ReplicaSets.</summary>
static class UpstreamReplicaSets
{
    public const string DesiredReplicas = "deployment.kubernetes.io/desired-replicas";
    public const string MaxReplicas = "deployment.kubernetes.io/max-replicas";

    const string Superseded = "superseded";

    /// <summary>Annotations that say where one ReplicaSet stands, and must never reach another.</summary>
    public static bool IsProgress(string annotation) =>
        annotation
            is RolloutAnnotations.Completed
                or RolloutAnnotations.Failed
                or RolloutAnnotations.ConfigDigest
                or Canary.Step
                or Canary.Percent
                or Canary.Since;

    /// <param name="isNewest">Whether the set is the revision that the Deployment asks for.</param>
    public static ReplicaSet Present(ClusterState state, Deployment deployment, ReplicaSet set, bool isNewest)
    {
        var annotations = new Dictionary<string, string>(set.Metadata.Annotations);
        if (isNewest)
        {
            // kubectl rollout undo replaces the Deployment's annotations by those of the ReplicaSet.
            foreach (
                var name in annotations.Keys.Where(IsSetting).Except(deployment.Metadata.Annotations.Keys).ToList()
            )
                annotations.Remove(name);
            foreach (var (name, value) in deployment.Metadata.Annotations.Where(each => IsCopied(each.Key)))
                annotations[name] = value;
        }

        if (isNewest || set.Spec.Replicas != 0)
        {
            var wanted = deployment.Spec.Replicas ?? 1;
            var rolls = deployment.Spec.Strategy.Type == DeploymentStrategyType.RollingUpdate;
            var most = (long)wanted + (rolls ? Rollout.SurgeOf(deployment.Spec, wanted) : 0);
            annotations[DesiredReplicas] = wanted.ToString(CultureInfo.InvariantCulture);
            annotations[MaxReplicas] = most.ToString(CultureInfo.InvariantCulture);
        }

        return set with
        {
            Metadata = set.Metadata with { Annotations = annotations },
            Spec = set.Spec with { Template = TemplateOf(deployment, set, isNewest) },
        };
    }

    /// <summary>
    /// Clients take the oldest ReplicaSet whose template equals the Deployment's for the new one. So the newest has that
    /// template exactly, and one that only a config change has superseded is made to differ.
    /// </summary>
    static PodTemplate TemplateOf(Deployment deployment, ReplicaSet set, bool isNewest)
    {
        var (own, wanted) = (set.Spec.Template, deployment.Spec.Template);
        var content = own.Metadata.Annotations.GetValueOrDefault(RolloutAnnotations.Content);
        if (content is not (null or Superseded))
            return own; // a legacy revision's hash covers it
        if (isNewest && TemplateHash.On(set) is { } hash)
            return TemplateHash.Labelled(wanted, hash);
        if (content is not null || !MayBeTwin(deployment, set))
            return own;
        var marked = new Dictionary<string, string>(own.Metadata.Annotations)
        {
            [RolloutAnnotations.Content] = Superseded,
        };
        return CanonicalTemplate.Same(own, wanted)
            ? own with
            {
                Metadata = own.Metadata with { Annotations = marked },
            }
            : own;
    }

    // Spares most old revisions the comparison, which every reconcile would repeat.
    static bool MayBeTwin(Deployment deployment, ReplicaSet set) =>
        set
            .Spec.Template.Spec.Containers.Select(container => container.Image)
            .SequenceEqual(deployment.Spec.Template.Spec.Containers.Select(container => container.Image));

    // Removed with the Deployment's, so that an undo does not bring back a setting that the revision no longer had.
    static bool IsSetting(string annotation) =>
        annotation
            is RolloutAnnotations.AutoRollback
                or RolloutAnnotations.OnConfigChange
                or WorkloadSettings.NoNewPrivileges
                or Canary.Annotation;

    static bool IsCopied(string annotation) =>
        !IsProgress(annotation)
        && annotation is not ("kubectl.kubernetes.io/last-applied-configuration" or Canary.Promoted)
        && !annotation.StartsWith("deployment.kubernetes.io/", StringComparison.Ordinal);
}
