using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile;

/// <summary>Makes the pods of an owner from its template, with the priority of their class and what the namespace's LimitRanges add and refuse.</summary>
static class NewPods
{
    public static Pod Of(ClusterState state, PodTemplate template, Resource owner, string name, Ids ids) => PodAdmission.Mutate(state, new Pod
    {
        Metadata = template.Metadata with
        {
            Name = name,
            // Webhooks derive the workload's name from it.
            GenerateName = name[..(name.LastIndexOf('-') + 1)],
            Namespace = owner.Namespace,
            Uid = ids.Uid(),
            OwnerReferences = [Owners.ReferenceTo(owner)],
            Behavior = owner.Metadata.Behavior,
            ManagedFields = [],
        },
        Spec = template.Spec,
    });

    /// <summary>Why pods of the template may not be created; null when they may.</summary>
    public static string? Refusal(PodTemplate template, IReadOnlyList<LimitRange> limits)
    {
        var pod = Limits.Filled(new Pod { Spec = template.Spec }, limits);
        var broken = Limits.Broken(pod.Spec, limits).Select(each => $"{each.Path}: {each.Message}").ToList();
        return broken.Count == 0 ? null : $"pods are forbidden: {string.Join("; ", broken)}";
    }

    /// <summary>The template with more labels.</summary>
    public static PodTemplate With(this PodTemplate template, params IReadOnlyList<(string Name, string Value)> labels)
    {
        var all = new Dictionary<string, string>(template.Metadata.Labels);
        foreach (var (name, value) in labels) all[name] = value;
        return template with { Metadata = template.Metadata with { Labels = all } };
    }
}
