using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;
using Orchestrator.Oci;

namespace Orchestrator.Registry;

/// <summary>
/// Makes a rollback run what ran then: where a tag has moved since, the image is named by the digest that it had. The
/// tag itself stays, because other workloads use it too. Pure.
/// </summary>
static class RolledOutImages
{
    /// <summary>For `orch rollout undo`: from an image's name in the revision to its pinned name.</summary>
    public static Dictionary<string, string> Of(
        WorkloadRevision revision,
        RegistryIndex index,
        Action<string>? gone = null
    ) => Pins(revision.Spec, index, index, (_, tag) => tag.Revisions.GetValueOrDefault(revision.Id), gone);

    /// <inheritdoc cref="ApiServer.Grpc.IClusterImages.AsRolledOut"/>
    public static Resource Pin(Resource past, Resource? live, ClusterState then, ClusterState now, Action<string> warn)
    {
        if (past is Namespace home)
            return ImageOwnership.Restored(home, live as Namespace, then, now);
        // Where no pod is replaced, pinning would only cause a rollout.
        if (
            WorkloadTraits.PodSpecOf(past) is not { } spec
            || (live is not null && (live is Pod || HasSamePods(past, live)))
        )
            return past;
        var revision = then.OwnedBy(past.Metadata.Uid ?? "")
            .Where(each => TemplateOf(each) is { } kept && IsRevisionOf(kept, TemplateOf(past)))
            .Concat(past.Metadata.Controller() is null ? [] : [past]) // a Deployment's ReplicaSet is a revision itself
            .Select(WorkloadRevision.Of)
            .OfType<WorkloadRevision>()
            .MaxBy(each => each.Number);
        var pins = Pins(
            spec,
            new(then),
            new(now),
            (container, tag) =>
                past is Pod pod && ContentDigest.TryParse(ImageUsage.RunningDigest(pod, container), out var running)
                    ? running
                    : tag.Revisions.GetValueOrDefault(revision?.Id ?? "") ?? tag.Digest,
            image => warn($"{past.Key}: the image that {image} stood for is gone from the registry")
        );
        foreach (var (image, pinned) in pins)
            warn($"{past.Key}: {image} has changed since, so it is pinned to {pinned} until you apply it again");
        return pins.Count == 0 ? past : WithSpec(past, spec.WithImages(pins));
    }

    static Dictionary<string, string> Pins(
        PodSpec spec,
        RegistryIndex then,
        RegistryIndex now,
        Func<Container?, TagEntry, ContentDigest?> digestOf,
        Action<string>? gone
    )
    {
        Dictionary<string, string> pins = [];
        foreach (var (name, container) in spec.Images())
        {
            if (ImageReference.Parse(name, now) is not var (repository, reference))
                continue;
            if (
                ContentDigest.TryParse(reference, out var named)
                && then.Tags(repository).Any() // else it is of an outside registry
                && now.Manifest(repository, named) is null
            )
                gone?.Invoke(name);
            if (
                then.Tag(repository, reference) is not { } tag
                || digestOf(container, tag) is not { Algorithm: ContentDigest.Sha256 } digest
                || (
                    now.Resolve(repository, reference) is { } present
                    && now.WithEntries([present]).Any(manifest => manifest.Digest == digest)
                )
            )
                continue;
            if (now.Manifest(repository, digest) is null)
                gone?.Invoke(name);
            else
                pins[name] = $"{name}@{digest}";
        }

        return pins;
    }

    static bool HasSamePods(Resource past, Resource live) => ModelJson.Same(TemplateOf(past), TemplateOf(live));

    // A revision's template is its owner's, with a hash among its labels and one among its annotations.
    static bool IsRevisionOf(PodTemplate revision, PodTemplate? owner) =>
        owner is not null
        && ModelJson.Same(revision.Spec, owner.Spec)
        && owner.Metadata.Labels.All(revision.Metadata.Labels.Contains)
        && revision
            .Metadata.Annotations.Where(each => each.Key != RolloutAnnotations.Content)
            .ToHashSet()
            .SetEquals(owner.Metadata.Annotations);

    static PodTemplate? TemplateOf(Resource resource) =>
        resource switch
        {
            CronJob cron => cron.Spec.JobTemplate.Spec.Template,
            ControllerRevision revision => revision.Data.Spec.Template,
            _ => WorkloadTraits.TemplateOf(resource),
        };

    public static Resource WithSpec(Resource resource, PodSpec spec)
    {
        var template = (TemplateOf(resource) ?? new()) with { Spec = spec };
        return resource switch
        {
            Pod pod => pod with { Spec = spec },
            Deployment each => each with { Spec = each.Spec with { Template = template } },
            StatefulSet each => each with { Spec = each.Spec with { Template = template } },
            DaemonSet each => each with { Spec = each.Spec with { Template = template } },
            ReplicaSet each => each with { Spec = each.Spec with { Template = template } },
            ReplicationController each => each with { Spec = each.Spec with { Template = template } },
            Job each => each with { Spec = each.Spec with { Template = template } },
            CronJob { Spec.JobTemplate: var job } each => each with
            {
                Spec = each.Spec with { JobTemplate = job with { Spec = job.Spec with { Template = template } } },
            },
            _ => resource,
        };
    }
}
