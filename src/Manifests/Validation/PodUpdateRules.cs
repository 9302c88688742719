using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Decoding;
using Orchestrator.ApiMachinery.Defaulting;
using Orchestrator.ApiMachinery.Records;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.Model;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Values;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Manifests.Validation;

/// <summary>
/// What may change in the spec of an existing pod, through the pod itself and through each subresource.
/// </summary>
public static class PodUpdateRules
{
    public const string EphemeralContainers = "ephemeralcontainers";
    public const string Resize = "resize";

    static readonly ErrorMessage Immutable = ErrorCode.PodSpecChanged.With(
        "Forbidden: pod updates may not change fields other than images, activeDeadlineSeconds, tolerations and "
            + "scheduling gates; delete the pod and apply it again, or have a Deployment make new ones"
    );

    /// <summary>
    /// Whether the first release stored the pod. It dropped fields that the pod's manifest may still have.
    /// </summary>
    public static bool MayLackFields(Pod live) =>
        live.IsLegacy() && live.Spec.OtherFields is null && AddedSettings.Of(live.Spec).Length == 0;

    internal static IReadOnlyList<(string Path, ErrorMessage Message)> Check(
        Pod after,
        Pod live,
        string subresource,
        bool asUpstream
    )
    {
        if (subresource.Length == 0 && ReferenceEquals(after.Spec, live.Spec))
            return [];
        var (findings, was) = (new Findings(), live.Spec);
        var rest = subresource switch
        {
            EphemeralContainers => WithoutEphemeral(findings, after.Spec, was),
            Resize => WithoutResize(findings, after.Spec, was),
            _ => WithoutMutable(findings, after.Spec, was, asUpstream),
        };
        var type = FieldTable.Of(live).RecordAt("spec")!; // Pod declares it
        var isSame =
            RecordEquality.Same(rest, was, type, declaredOnly: false)
            || (
                !asUpstream && MayLackFields(live)
                    ? rest.EphemeralContainers.Count == was.EphemeralContainers.Count
                        && RecordEquality.Same(rest, was, type, declaredOnly: true)
                    : JsonNode.DeepEquals(Defaulted(rest), Defaulted(was))
            );
        findings.Require(
            isSame,
            "spec",
            subresource == Resize ? "Forbidden: only cpu and memory resources are mutable" : Immutable
        );
        return findings.All;
    }

    // Each of these checks the permitted changes, and returns the spec without them.
    static PodSpec WithoutMutable(Findings findings, PodSpec spec, PodSpec was, bool asUpstream)
    {
        if (was.ActiveDeadlineSeconds is { } deadline)
            findings.Require(
                spec.ActiveDeadlineSeconds <= deadline,
                "spec.activeDeadlineSeconds",
                $"must stay set, and at most {deadline}"
            );
        findings.Require(
            was.Tolerations.All(old => spec.Tolerations.Any(each => Identity(each) == Identity(old))),
            "spec.tolerations",
            ErrorCode.TolerationChanged.With(
                "Forbidden: an existing toleration can't be modified, except for its tolerationSeconds"
            )
        );
        findings.Require(
            !asUpstream || spec.SchedulingGates.All(gate => was.SchedulingGates.Any(old => old.Name == gate.Name)),
            "spec.schedulingGates",
            "Forbidden: only deletion is allowed"
        );
        if (was.SchedulingGates.Count > 0 && IsNarrowed(spec, was))
            spec = spec with
            {
                NodeSelector = was.NodeSelector,
                Affinity = ModelJson.Same(PodAffinities(spec), PodAffinities(was)) ? was.Affinity : spec.Affinity,
            };
        return Restore(spec, was, (container, old) => container with { Image = old.Image }) with
        {
            ActiveDeadlineSeconds = was.ActiveDeadlineSeconds,
            Tolerations = was.Tolerations,
            SchedulingGates = was.SchedulingGates,
        };

        static (string, TolerationOperator, string, TaintEffect?) Identity(Toleration each) =>
            (each.Key ?? "", each.Operator, each.Value ?? "", each.Effect);

        static Affinity PodAffinities(PodSpec each) => (each.Affinity ?? new()) with { NodeAffinity = null };
    }

    /// <summary>A gated pod may be restricted to fewer nodes. Source: KEP-3838.</summary>
    static bool IsNarrowed(PodSpec spec, PodSpec was)
    {
        var (terms, old) = (Terms(spec), Terms(was));
        return was.NodeSelector.All(label => spec.NodeSelector.GetValueOrDefault(label.Key) == label.Value)
            && (
                old.Count == 0
                || (terms.Count == old.Count && terms.Zip(old).All(pair => Extends(pair.First, pair.Second)))
            );

        static IReadOnlyList<NodeSelectorTerm> Terms(PodSpec each) =>
            each.Affinity?.NodeAffinity?.RequiredDuringSchedulingIgnoredDuringExecution?.NodeSelectorTerms ?? [];

        static bool Extends(NodeSelectorTerm term, NodeSelectorTerm old) =>
            ModelJson.Same(
                term with
                {
                    MatchExpressions = [.. term.MatchExpressions.Take(old.MatchExpressions.Count)],
                    MatchFields = [.. term.MatchFields.Take(old.MatchFields.Count)],
                },
                old
            );
    }

    static PodSpec WithoutEphemeral(Findings findings, PodSpec spec, PodSpec was)
    {
        foreach (var old in was.EphemeralContainers)
        {
            findings.Require(
                spec.EphemeralContainers.FirstOrDefault(each => each.Name == old.Name) is { } kept
                    && JsonNode.DeepEquals(
                        Defaulted(new() { EphemeralContainers = [kept] }),
                        Defaulted(new() { EphemeralContainers = [old] })
                    ),
                "spec.ephemeralContainers",
                $"Forbidden: existing ephemeral container \"{old.Name}\" may not be removed or changed"
            );
        }

        return spec with
        {
            EphemeralContainers = was.EphemeralContainers,
        };
    }

    static PodSpec WithoutResize(Findings findings, PodSpec spec, PodSpec was)
    {
        findings.Require(
            Quality.Of(spec) == Quality.Of(was),
            "spec",
            $"the pod's QoS class, {Quality.Of(was)}, may not change by resizing"
        );
        findings.Require(was.Resources is null, "spec", "Forbidden: a pod with pod-level resources can't be resized");
        foreach (var (at, container) in PodValidation.ContainersOf("spec", spec))
        {
            if (was.AllContainers().FirstOrDefault(each => each.Name == container.Name)?.Resources is not { } old)
                continue;
            var (now, path) = (container.Resources, $"{at}.resources");
            var changed = old
                .Requests.Keys.Union(old.Limits.Keys)
                .Union(now.Requests.Keys)
                .Union(now.Limits.Keys)
                .Where(name => !now.HasSame(name, old))
                .ToList();
            findings.Require(
                changed.TrueForAll(ResourceNames.Compute.Contains),
                path,
                "Forbidden: only cpu and memory resources are mutable"
            );
            findings.Require(
                changed.Count == 0 || spec.Lasting().Contains(container),
                path,
                "Forbidden: an init container that is not a sidecar can't be resized"
            );
            findings.Require(
                old.Limits.Keys.All(now.Limits.ContainsKey),
                $"{path}.limits",
                "Forbidden: resource limits cannot be removed"
            );
            findings.Require(
                old.Requests.Keys.All(now.Requests.ContainsKey),
                $"{path}.requests",
                "Forbidden: resource requests cannot be removed"
            );
        }

        return Restore(spec, was, (container, old) =>
            container with
            {
                Resources = container.Resources with
                {
                    Requests = old.Resources.Requests,
                    Limits = old.Resources.Limits,
                },
            }
        );
    }

    static PodSpec Restore(PodSpec spec, PodSpec was, Func<Container, Container, Container> restore)
    {
        return spec with
        {
            InitContainers = Each(spec.InitContainers, was.InitContainers),
            Containers = Each(spec.Containers, was.Containers),
        };

        IReadOnlyList<Container> Each(IReadOnlyList<Container> now, IReadOnlyList<Container> old) =>
            now.Count == old.Count ? [.. now.Zip(old, restore)] : now;
    }

    /// <summary>A Kubernetes client sends back the defaults that it was shown, which are no change.</summary>
    internal static JsonNode? Defaulted(PodSpec spec)
    {
        var schema = UpstreamSchemas.Find("v1", Pod.KindName)!; // it is built in
        // A record is an object.
        var json = ObjectDecoder.Decode(JsonNode.Parse(ModelJson.Encode(new Pod { Spec = spec }))!.AsObject(), schema);
        UpstreamDefaults.Apply(json, schema);
        return json["spec"];
    }
}
