using Orchestrator.Model;
using Orchestrator.Model.Autoscaling;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Model.Values;
using Orchestrator.Model.Workloads;

namespace Orchestrator.ApiServer.Admission;

/// <summary>
/// While a server of an earlier release is a member, gRPC writes leave out what that release left out, so that
/// <c>orch apply</c> keeps working throughout an upgrade. A Kubernetes client's write that needs more is rejected by the store.
/// </summary>
static class VersionSkew
{
    static readonly (string Feature, string Annotation)[] RouteAnnotations =
    [
        (ServerFeatures.Deploy, IngressSettings.WaitForPodsKey),
        (ServerFeatures.MaintenanceMode, IngressSettings.MaintenanceKey),
    ];

    public static WriteStep Fit(Draft draft, WriteStep step)
    {
        foreach (var (feature, annotation) in RouteAnnotations)
        {
            if (draft.Origin != Origin.Controller && !ServerFeatures.AllHave(draft.State, feature))
                draft.ReportNew(step, resource => BlockedByOlderServers(resource, annotation));
        }

        if (!ServerFeatures.AllHave(draft.State, ServerFeatures.MutatingPolicies) && step.Resource is { } written)
            step = step with
            {
                Warnings =
                [
                    .. step.Warnings,
                    .. IgnoredByOlderServers(written)
                        .Select(name => $"{name}: may have no effect until all machines are upgraded"),
                ],
            };
        if (draft.Origin != Origin.Orch || ServerFeatures.AllHave(draft.State, ServerFeatures.KubernetesApi))
            return step;
        return step.Operation switch
        {
            Create { Resource: Unstructured resource } => step with
            {
                Operation = null,
                Resource = resource,
                Warnings = [.. step.Warnings, $"kind: a {resource.Kind} is not stored until all servers are upgraded"],
            },
            Create create => step with { Operation = new Create(Declared(create.Resource)) },
            Update update when Declared(update.Resource) is var declared => IsStored(draft.State, declared)
                ? step with
                {
                    Operation = null,
                    Resource = declared,
                }
                : step with
                {
                    Operation = new Update(declared),
                },
            _ => step,
        };
    }

    // They fail closed on an annotation of the ingress that they do not know.
    static IEnumerable<(string, ErrorMessage)> BlockedByOlderServers(Resource resource, string annotation) =>
        resource is Ingress && resource.Metadata.Annotations.ContainsKey(annotation)
            ? [($"metadata.annotations.{annotation}", "works once all servers are upgraded; see `orch cluster status`")]
            : [];

    // They have always stored these with a warning, so a manifest that has them must keep applying.
    static IEnumerable<string> IgnoredByOlderServers(Resource resource)
    {
        var spec = resource switch
        {
            Pod pod => pod.Spec,
            CronJob cron => cron.Spec.JobTemplate.Spec.Template.Spec,
            _ => WorkloadTraits.TemplateOf(resource)?.Spec,
        };
        if (spec?.HostnameOverride() is not null)
            yield return PodSpec.HostnameOverrideField;
        if (spec?.ImageVolumes().Any() == true)
            yield return "volumes[*].image";
        if (
            resource is StatefulSet set
            && set.Spec.UpdateStrategy.RollingUpdate?.MaxUnavailable() is { } count
            && count != 1
        )
            yield return StatefulSetRollingUpdate.MaxUnavailableField;
        if (
            resource is HorizontalPodAutoscaler { Spec.Behavior: { } behavior }
            && (behavior.ScaleUp?.Tolerance() ?? behavior.ScaleDown?.Tolerance()) is not null
        )
            yield return ScalingRules.ToleranceField;
    }

    static bool IsStored(ClusterState state, Resource resource) =>
        state.Find(resource.Key) is { } live && ModelJson.Same(resource, live);

    static Resource Declared(Resource resource) =>
        ModelJson.DecodeResource(
            ModelJson.EncodeDeclared(
                resource with
                {
                    Metadata = resource.Metadata with { Finalizers = [], GenerateName = null },
                }
            )
        );
}
