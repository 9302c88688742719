using System.Text.Json.Nodes;
using Orchestrator.Compose.Conversion;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.Model.Workloads;
using static Orchestrator.Compose.Deploy.ReleaseDraft;

namespace Orchestrator.Compose.Deploy;

/// <summary>
/// Gives a web server's new pods the image that served before them, so that a browser with the old page still gets its
/// scripts and styles. See <see cref="ContainerAnnotations.AssetsFrom"/>.
/// </summary>
static class ReleaseAssets
{
    const string VolumeName = "previous-assets";

    /// <summary>Also for stored manifests, whose previous image is replaced.</summary>
    /// <param name="live">The project's objects and pods.</param>
    public static void Keep(ReleaseDraft draft, IReadOnlyList<Resource> live)
    {
        foreach (
            var workload in ((string[])[Deployment.KindName, StatefulSet.KindName, DaemonSet.KindName]).SelectMany(
                draft.OfKind
            )
        )
        {
            var (spec, service) = (PodSpecOf(workload), ServiceOf(workload));
            var image = $"{Items(spec, "containers").FirstOrDefault()?["image"]}";
            Remove(workload);
            // Routed services and their backends have an address of their own. Workers and databases don't.
            if (
                NamespaceImages.NamespaceOf(image).Length == 0
                || !draft.Of(service, Service.KindName).Any(each => each["spec"]?["clusterIP"] is null)
                || PreviousOf(workload, image, live) is not { } previous
            )
                continue;
            var source = Json.Object(("reference", previous), ("pullPolicy", nameof(ImagePullPolicy.IfNotPresent)));
            (spec["volumes"] ??= new JsonArray())
                .AsArray()
                .Add((JsonNode?)Json.Object(("name", VolumeName), (ImageVolume.Field, source)));
            At(workload, "spec", "template", "metadata", "annotations")[ContainerAnnotations.AssetsFrom] = VolumeName;
        }
    }

    /// <summary>By their digests, if they have some.</summary>
    public static bool IsSame(string? image, string other) => image?.Split('@')[^1] == other.Split('@')[^1];

    static string? PreviousOf(JsonObject workload, string image, IReadOnlyList<Resource> live)
    {
        var pods = live.OfType<Pod>()
            .Where(pod => ProjectChanges.ServiceOf(pod) == ServiceOf(workload) && !ProjectChanges.IsOneOff(pod))
            .Where(pod => !pod.IsTerminal() && !pod.IsBeingDeleted())
            .OrderBy(pod => pod.Metadata.CreationTimestamp)
            .ToList();
        // What already runs this image must not be replaced: after an unchanged deploy, or when a failed one goes back.
        var same = live.Where(each => each.Kind == (string?)workload["kind"] && each.Name == NameOf(workload))
            .Select(ProjectChanges.PodSpecOf)
            .Concat(pods.Select(pod => pod.Spec))
            .FirstOrDefault(spec => IsSame(spec?.Containers[0].Image, image));
        if (same is not null)
            return same.ImageVolumes().FirstOrDefault(volume => volume.Name == VolumeName)?.Reference;
        // Only an image of the same namespace is sure to be admitted, and only a digest still means what ran.
        return
            pods.Find(pod => pod.IsReady())?.Spec.Containers[0].Image is { } served
            && served.Contains('@', StringComparison.Ordinal)
            && NamespaceImages.NamespaceOf(served) == NamespaceImages.NamespaceOf(image)
            ? served
            : null;
    }

    static void Remove(JsonObject workload)
    {
        var (spec, metadata) = (PodSpecOf(workload), At(workload, "spec", "template", "metadata"));
        if (
            metadata["annotations"] is not JsonObject annotations
            || !annotations.Remove(ContainerAnnotations.AssetsFrom)
        )
            return;
        spec["volumes"]?.AsArray().RemoveAll(volume => (string?)volume?["name"] == VolumeName);
        if (spec["volumes"] is JsonArray { Count: 0 })
            spec.Remove("volumes");
        if (annotations.Count == 0)
            metadata.Remove("annotations");
    }
}
