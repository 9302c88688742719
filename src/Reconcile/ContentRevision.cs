using System.Globalization;
using System.Text;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Reconcile;

/// <summary>
/// Puts onto a template which versions of ConfigMaps and Secrets its pods refer to, so that a change of them is a new revision like any other change: rolled out step by step. A
/// version is the object's uid and generation; nothing is said of the content.
/// </summary>
static class ContentRevision
{
    /// <param name="newest">The template of the newest revision, if there is one.</param>
    public static PodTemplate Of(ClusterState state, string @namespace, PodTemplate template, PodTemplate? newest)
    {
        // New pods could not start without it, and those that run have what they need.
        if (newest is not null && template.Spec.References(@namespace, needed: true).Any(key => state.Find(key) is null)) return With(template, newest.Metadata.Annotations.GetValueOrDefault(RolloutAnnotations.Content));
        return With(template, Versions(state, @namespace, template));
    }

    /// <summary>Whether what a revision's template refers to is still as it was when the revision began.</summary>
    public static bool IsPresent(ClusterState state, string @namespace, PodTemplate revised) => revised.Metadata.Annotations.GetValueOrDefault(RolloutAnnotations.Content) == Versions(state, @namespace, revised);

    static string? Versions(ClusterState state, string @namespace, PodTemplate template)
    {
        var versions = new StringBuilder();
        foreach (var key in template.Spec.References(@namespace))
            if (state.Find(key) is { } content) versions.Append(CultureInfo.InvariantCulture, $"{key} {content.Metadata.Uid} {content.Metadata.Generation}\n");
        return versions.Length == 0 ? null : ShortHash.Of(Encoding.UTF8.GetBytes(versions.ToString()));
    }

    static PodTemplate With(PodTemplate template, string? content) => content is null ? template : template with
    {
        Metadata = template.Metadata with { Annotations = new Dictionary<string, string>(template.Metadata.Annotations) { [RolloutAnnotations.Content] = content } },
    };
}
