using System.Text.Json.Nodes;
using Orchestrator.Compose.Conversion;
using Orchestrator.Compose.Loading;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;

namespace Orchestrator.Compose;

/// <summary>
/// Finds the services that keep the pod template of release 0.2. A new template would replace their pods, with the
/// files in their copies and in their images' volumes.
/// </summary>
public static class LegacyServices
{
    public static bool AreAmong(IEnumerable<Resource> live) => live.Any(each => IsCurrent(each) == false);

    /// <summary>Those that 0.2 deployed and whose settings are unchanged; while a node runs 0.2, new ones too.</summary>
    /// <param name="recreate">The user asks for new pods.</param>
    public static HashSet<string> Find(Project project, ConversionTarget target, ClusterFacts cluster, bool recreate)
    {
        var isCurrent = cluster.Live.ToLookup(IsCurrent, ProjectChanges.ServiceOf);
        var all = project.Defined ?? [];
        HashSet<string> legacy = [.. all.Where(name => isCurrent[false].Contains(ComposeNames.LabelValue(name)))];
        if (legacy.Count == 0)
            return legacy;
        var converted = ProjectConverter.Preview(project, target with { Cluster = cluster with { Legacy = legacy } });
        legacy.ExceptWith(
            converted.Services.Where(each => recreate || !each.Workloads.All(IsUnchanged)).Select(each => each.Name)
        );
        return legacy;

        bool IsUnchanged(ResourceKey key) =>
            cluster.Live.FirstOrDefault(each => each.Key == key) is { } live
            && converted.Objects.FirstOrDefault(each => each.Resource.Key == key) is { } wanted
            && JsonNode.DeepEquals(Template(ProjectChanges.AppliedOf(live)), Template(wanted.Written));
    }

    /// <summary>Null if it is no workload.</summary>
    static bool? IsCurrent(Resource resource) =>
        ProjectChanges.TemplateOf(resource)?.Metadata.Annotations.ContainsKey(DockerRestart.Annotation);

    // The digest of a built image is not known before the build.
    static JsonNode? Template(JsonNode? workload)
    {
        var template = workload?["spec"]?["template"]?.DeepClone();
        if (template?["spec"]?["containers"]?[0] is { } container)
            container["image"] = $"{container["image"]}".Split('@')[0];
        return template;
    }
}
