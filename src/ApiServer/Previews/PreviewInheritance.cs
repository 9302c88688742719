using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.Previews;

/// <summary>The labels and NetworkPolicies that a preview gets from its application, so that the same rules hold for both.</summary>
static class PreviewInheritance
{
    const string InheritedAnnotation = "deploy.orchestrator/inherited";

    /// <summary>An old version would leave out checks on which isolation relies.</summary>
    const string PinnedChecksLabel = NamespaceIsolation.PodSecurityLabel + "-version";

    /// <summary>By these a tool would take the copy for one of its own objects, and prune it.</summary>
    static readonly string[] OwnerLabels =
    [
        Namespace.NameLabel,
        ComposeNetworks.ProjectLabel,
        "app.kubernetes.io/instance",
        "applyset.kubernetes.io/part-of",
    ];

    public static Dictionary<string, string> Labels(Namespace application, Namespace? preview)
    {
        Dictionary<string, string> labels = new(preview?.Metadata.Labels ?? new Dictionary<string, string>());
        var level = labels.GetValueOrDefault(NamespaceIsolation.PodSecurityLabel);
        foreach (var (key, value) in LabelsOf(application))
            labels[key] = value;
        labels[PreviewNames.ParentLabel] = application.Name;
        // A preview runs code that nobody has reviewed, so it gets a node's files or network only from an administrator.
        labels[NamespaceIsolation.PodSecurityLabel] =
            application.Metadata.Labels.GetValueOrDefault(NamespaceIsolation.PodSecurityLabel) == "restricted"
                ? "restricted"
                : level ?? "baseline";
        return labels;
    }

    /// <summary>Leaves out the policies of a Compose project, which the preview's own deploy brings.</summary>
    public static IEnumerable<Operation> Policies(ClusterState state, string application, string preview)
    {
        var wanted = state
            .In<NetworkPolicy>(NetworkPolicy.KindName, application)
            .Where(policy => !policy.Metadata.Labels.ContainsKey(ComposeNetworks.ProjectLabel))
            .ToList();
        foreach (var policy in wanted)
        {
            var annotations = policy
                .Metadata.Annotations.Where(each => each.Key == RoutedPorts.Annotation)
                .ToDictionary();
            annotations[InheritedAnnotation] = "true";
            var live = state.Find<NetworkPolicy>(NetworkPolicy.KindName, preview, policy.Name);
            var copy = (
                live
                ?? new()
                {
                    Metadata = new() { Name = policy.Name, Namespace = preview },
                }
            ) with
            {
                Spec = policy.Spec,
            };
            copy = copy with { Metadata = copy.Metadata with { Annotations = annotations } };
            if (live is null)
                yield return new Create(copy);
            else if (!ModelJson.Same(live, copy))
                yield return new Update(copy);
        }

        foreach (var policy in state.In<NetworkPolicy>(NetworkPolicy.KindName, preview))
        {
            if (
                policy.Metadata.Annotations.ContainsKey(InheritedAnnotation)
                && !wanted.Exists(each => each.Name == policy.Name)
            )
                yield return new Delete(policy.Key, policy.Metadata.Uid);
        }
    }

    static IEnumerable<KeyValuePair<string, string>> LabelsOf(Namespace application) =>
        application.Metadata.Labels.Where(each => !OwnerLabels.Contains(each.Key) && each.Key != PinnedChecksLabel);
}
