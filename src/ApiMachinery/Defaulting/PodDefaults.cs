using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Orchestrator.ApiMachinery.Decoding;

namespace Orchestrator.ApiMachinery.Defaulting;

/// <summary>Defaults of pods and pod templates.</summary>
static partial class PodDefaults
{
    const int DefaultFileMode = 0b110_100_100; // rw-r--r--

    public static Action<TypedObject>? For(string type) =>
        type switch
        {
            "api.core.v1.Pod" => Pod,
            "api.core.v1.PodSpec" => PodSpec,
            "api.core.v1.Container" or "api.core.v1.EphemeralContainer" => Container,
            "api.core.v1.Probe" => probe =>
                probe
                    .Default("timeoutSeconds", 1)
                    .Default("periodSeconds", 10)
                    .Default("successThreshold", 1)
                    .Default("failureThreshold", 3),
            "api.core.v1.HTTPGetAction" => action => action.Default("path", "/").Default("scheme", "HTTP"),
            "api.core.v1.ObjectFieldSelector" => selector => selector.Default("apiVersion", "v1"),
            "api.core.v1.Volume" => Volume,
            "api.core.v1.HostPathVolumeSource" => source => source.Default("type", ""),
            "api.core.v1.ConfigMapVolumeSource"
            or "api.core.v1.DownwardAPIVolumeSource"
            or "api.core.v1.ProjectedVolumeSource"
            or "api.core.v1.SecretVolumeSource" => source => source.Default("defaultMode", DefaultFileMode),
            "api.core.v1.ServiceAccountTokenProjection" => token => token.Default("expirationSeconds", 3600),
            _ => null,
        };

    /// <summary>These do not apply to templates.</summary>
    static void Pod(TypedObject pod)
    {
        var spec = pod.Ensure("spec").Default("enableServiceLinks", true);
        PodResourceDefaults.Apply(spec);
        if (spec.Has("hostNetwork"))
        {
            foreach (
                var port in spec.Each("containers")
                    .Concat(spec.Each("initContainers"))
                    .SelectMany(each => each.Each("ports"))
            )
                if (!port.IsUnset("containerPort"))
                    port.DefaultTo("hostPort", port["containerPort"]);
        }

        if (JsonScalars.AsInteger(spec["terminationGracePeriodSeconds"]) < 0)
            spec.Set("terminationGracePeriodSeconds", JsonScalars.Integer(1));

        // The singular field wins, because older clients know only that one.
        var status = pod.Ensure("status");
        var first = JsonScalars.AsText((status["podIPs"] as JsonArray)?.FirstOrDefault()?["ip"]) ?? "";
        if (status.Has("podIP") && status.Text("podIP") != first)
            status.Set("podIPs", new JsonArray(new JsonObject { ["ip"] = status.Text("podIP") }));
        else if (first.Length > 0)
            status.Default("podIP", first);
    }

    static void PodSpec(TypedObject spec)
    {
        spec.Default("restartPolicy", "Always")
            .Default("terminationGracePeriodSeconds", 30)
            .Default("dnsPolicy", "ClusterFirst")
            .Default("schedulerName", "default-scheduler")
            .DefaultTo("serviceAccountName", spec["serviceAccount"])
            .Ensure("securityContext");
        if (spec.Has("serviceAccountName"))
            spec.Set("serviceAccount", spec.Text("serviceAccountName"));
    }

    static void Container(TypedObject container)
    {
        container.Default("terminationMessagePath", "/dev/termination-log").Default("terminationMessagePolicy", "File");
        if (container.IsUnset("imagePullPolicy"))
            container.Set("imagePullPolicy", IsLatest(container.Text("image")) ? "Always" : "IfNotPresent");
    }

    static void Volume(TypedObject volume)
    {
        if (volume.Json.Count == 1) // only the name
            volume.Ensure("emptyDir");
    }

    /// <summary>A valid reference whose tag is latest, or that has neither tag nor digest.</summary>
    static bool IsLatest(string image)
    {
        const int MaxReferenceLength = 512; // a name of 255, a tag of 128 and a digest
        if (image.Length > MaxReferenceLength || (image.Length == 64 && image.All(char.IsAsciiHexDigitLower)))
            return false;
        var match = ImageReference().Match(image);
        return match.Success
            && (match.Groups["tag"].Success ? match.Groups["tag"].Value == "latest" : !match.Groups["digest"].Success);
    }

    [GeneratedRegex(
        @"^(([a-zA-Z0-9.-]+|\[[a-fA-F0-9:]+\])(:[0-9]+)?/)?(?>[a-z0-9]+)(([./]|__?|-+)(?>[a-z0-9]+))*"
            + @"(:(?<tag>[a-zA-Z0-9_][a-zA-Z0-9_.-]{0,127}))?(?<digest>@sha(256:[a-f0-9]{64}|384:[a-f0-9]{96}|512:[a-f0-9]{128}))?\z",
        RegexOptions.ExplicitCapture
    )]
    private static partial Regex ImageReference();
}
