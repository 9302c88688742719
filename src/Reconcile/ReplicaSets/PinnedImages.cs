using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Reconcile.ReplicaSets;

/// <summary>
/// Makes the new pods of a replaced revision run what it ran, so that an automatic rollback escapes a tag that now names
/// a broken image. The template stays as it is, and with it the hash.
/// </summary>
static class PinnedImages
{
    public static PodTemplate TemplateOf(ClusterState state, ReplicaOwner owner)
    {
        var template = owner.Spec.Template;
        if (
            owner.Resource is not ReplicaSet set
            || set.Metadata.Controller() is not { Kind: Deployment.KindName } controller
            || state.Find<Deployment>(Deployment.KindName, set.Namespace, controller.Name) is not { } deployment
            || !RolloutAnnotations.RollsBack(deployment)
            || RolloutAnnotations.RevisionOf(set) >= RolloutAnnotations.RevisionOf(deployment)
        )
            return template;
        var noted = set.Metadata.Annotations.GetValueOrDefault(RolloutAnnotations.Images, "").Split(',');
        Dictionary<string, string> pins = [];
        foreach (var name in TagsOf(template))
        {
            if (ImagePlatforms.FindTag(state, name, IdOf(set)).RolledOut is { } digest && IsRunnable(digest))
                pins[name] = $"{name}@{digest}";
            else if (Array.Find(noted, each => each.StartsWith($"{name}@", StringComparison.Ordinal)) is { } ran)
                pins[name] = ran;
        }

        return pins.Count == 0 ? template : template with { Spec = template.Spec.WithImages(pins) };
    }

    /// <summary>
    /// The value of <see cref="RolloutAnnotations.Images"/> for the outside tags that the next revision names too. The
    /// cluster's registry remembers its own.
    /// </summary>
    /// <returns>Null if there are none.</returns>
    public static string? Note(ClusterState state, Deployment deployment, ReplicaSet set)
    {
        if (set.Spec.Replicas == 0 || !RolloutAnnotations.RollsBack(deployment))
            return null;
        var shared = TagsOf(set.Spec.Template)
            .Intersect(TagsOf(deployment.Spec.Template))
            .Where(name => !ImagePlatforms.FindTag(state, name, IdOf(set)).IsStored)
            .ToHashSet();
        // A pod reports the manifest of its node's architecture, which other nodes could not run.
        if (
            shared.Count == 0
            || !ClusterVersion.IsCurrent(state)
            || Architectures.Of(state.All<Node>(Node.KindName)) is [_, _, ..]
        )
            return null;
        var ran =
            from pod in state.ControlledBy<Pod>(Pod.KindName, set)
            where pod.IsReady()
            from container in pod.Spec.InitContainers.Concat(pod.Spec.Containers)
            where shared.Contains(container.Image)
            let digest = pod
                .Status.AllContainers()
                .FirstOrDefault(each => each.Name == container.Name)
                ?.ImageId?.Split('@')[^1]
            where digest is not null && IsRunnable(digest)
            orderby pod.Metadata.CreationTimestamp descending
            group digest by container.Image into digests
            select $"{digests.Key}@{digests.First()}";
        return string.Join(',', ran) is { Length: > 0 } note ? note : null;
    }

    static IEnumerable<string> TagsOf(PodTemplate template) =>
        template.Spec.Images().Select(each => each.Name).Where(name => !name.Contains('@', StringComparison.Ordinal));

    static string IdOf(ReplicaSet set) => $"{set.Metadata.Uid}/{RolloutAnnotations.RevisionOf(set)}";

    static bool IsRunnable(string digest) => digest.StartsWith("sha256:", StringComparison.Ordinal);
}
