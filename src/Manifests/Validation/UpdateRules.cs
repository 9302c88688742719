using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Records;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.Values;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Manifests.Validation;

/// <summary>Fields that are immutable only in some cases, so that no attribute can say it.</summary>
static class UpdateRules
{
    public static ErrorMessage Immutable { get; } =
        ErrorCode.Immutable.With("can't be changed once the object exists; delete the object and apply it again");

    /// <summary>For every client.</summary>
    public static IEnumerable<(string Path, ErrorMessage Message)> Check(Resource after, Resource live) =>
        (after, live) is (Job job, Job stored) && !ReferenceEquals(job.Spec, stored.Spec)
            ? OfJob(job.Spec, stored).Select(field => ($"spec.{field}", Immutable))
            : [];

    /// <summary>For Kubernetes clients. <c>orch apply</c> has always let these change.</summary>
    public static IEnumerable<(string Path, ErrorMessage Message)> CheckUpstream(Resource after, Resource live)
    {
        (string Path, bool IsSame)[] fields = (after, live) switch
        {
            (PriorityClass next, PriorityClass stored) =>
            [
                ("value", next.Value == stored.Value),
                ("preemptionPolicy", (next.PreemptionPolicy ?? default) == (stored.PreemptionPolicy ?? default)),
            ],
            (ResourceQuota next, ResourceQuota stored) =>
            [
                ("spec.scopes", next.Spec.Scopes.ToHashSet().SetEquals(stored.Spec.Scopes)),
            ],
            (Job next, Job stored)
                when !IsUntouched(next.Spec.Template, stored)
                    && MayLackFields(stored)
                    && SameTemplate(next.Spec.Template, stored, declaredOnly: true) =>
            [
                ("spec.template", SameTemplate(next.Spec.Template, stored, declaredOnly: false)),
            ],
            _ => [],
        };
        return fields.Where(each => !each.IsSame).Select(each => (each.Path, Immutable));
    }

    static IEnumerable<string> OfJob(JobSpec spec, Job live)
    {
        var stored = live.Spec;
        var isElastic = spec.CompletionMode == CompletionMode.Indexed && spec.Completions == spec.Parallelism;
        // A CronJob's template lacks the default that clients are shown in its Jobs, and send back.
        var isDefault =
            (stored.Completions, spec.Completions) is (null, 1) && live.Metadata.Controller()?.Kind == CronJob.KindName;
        if (spec.Completions != stored.Completions && !isElastic && !isDefault)
            yield return "completions";
        if (!IsUntouched(spec.Template, live) && !SameTemplate(spec.Template, live, declaredOnly: MayLackFields(live)))
            yield return "template";

        // The first release dropped these, so applying its manifests again sets them for the first time.
        (string Name, bool WasSet, bool IsSame)[] fields =
        [
            (
                "backoffLimitPerIndex",
                stored.BackoffLimitPerIndex is not null,
                spec.BackoffLimitPerIndex == stored.BackoffLimitPerIndex
            ),
            (
                "successPolicy",
                stored.SuccessPolicy is not null,
                ModelJson.Same(spec.SuccessPolicy, stored.SuccessPolicy)
            ),
            ("managedBy", stored.ManagedBy is not null, spec.ManagedBy == stored.ManagedBy),
            (
                "selector",
                stored.ManualSelector,
                ModelJson.Same(live.PodSelector(), (live with { Spec = spec }).PodSelector())
            ),
        ];
        foreach (var field in fields.Where(each => !each.IsSame && (each.WasSet || !live.IsLegacy())))
            yield return field.Name;
    }

    static bool IsUntouched(PodTemplate template, Job live) =>
        RecordEquality.Same(template, live.Spec.Template, TemplateType(live), declaredOnly: false);

    static FieldType TemplateType(Job job) => FieldTable.Of(job).RecordAt("spec")!.RecordAt("template")!; // Job declares them

    // A queue decides where a suspended job will run before it lets it start (KEP-2926).
    static bool SameTemplate(PodTemplate template, Job live, bool declaredOnly)
    {
        var stored = live.Spec.Template;
        if (live is { Spec.Suspend: true, Status: { StartTime: null, Active: 0 } })
        {
            (template, stored) = (WithoutPlacement(template), WithoutPlacement(stored));
        }

        return RecordEquality.Same(template, stored, TemplateType(live), declaredOnly: true)
            && (
                declaredOnly
                || JsonNode.DeepEquals(PodUpdateRules.Defaulted(template.Spec), PodUpdateRules.Defaulted(stored.Spec))
            );
    }

    /// <summary>Release 0.1 may have stored it, and dropped fields that its manifest still has.</summary>
    static bool MayLackFields(Job live) =>
        live.IsLegacy()
        && ModelJson.Encode(live.Spec.Template).Length == ModelJson.EncodeDeclared(live.Spec.Template).Length;

    static PodTemplate WithoutPlacement(PodTemplate template) =>
        template with
        {
            Metadata = template.Metadata with
            {
                Labels = new Dictionary<string, string>(),
                Annotations = new Dictionary<string, string>(),
            },
            Spec = template.Spec with
            {
                NodeSelector = new Dictionary<string, string>(),
                Tolerations = [],
                SchedulingGates = [],
                Affinity = (template.Spec.Affinity ?? new()) with { NodeAffinity = null },
            },
        };
}
