using Orchestrator.Model.Meta;

namespace Orchestrator.Model.Workloads;

/// <summary>
/// The annotations that protect a workload beyond what Kubernetes does. Each is "true" or "false". Anyone may write
/// them, and <c>orch</c> turns them on in what it creates.
/// </summary>
public static class WorkloadSettings
{
    /// <summary>Containers that do not set <c>allowPrivilegeEscalation</c> get <c>false</c>.</summary>
    public const string NoNewPrivileges = "orchestrator/no-new-privileges";

    /// <summary>Whether <c>orch apply</c> stored it before 0.5, when the settings were implied.</summary>
    public static bool IsLegacy(this Resource workload) => workload.Metadata.Behavior is null;

    /// <summary>Those that an object can have.</summary>
    public static string[] Of(Resource resource) =>
        resource switch
        {
            // kubectl rollout undo copies a ReplicaSet's annotations to its Deployment.
            Deployment or ReplicaSet { Metadata.OwnerReferences: [{ Kind: Deployment.KindName }] } =>
            [
                RolloutAnnotations.OnConfigChange,
                RolloutAnnotations.AutoRollback,
                NoNewPrivileges,
            ],
            StatefulSet => [RolloutAnnotations.OnConfigChange, AutomaticFailover.Annotation, NoNewPrivileges],
            DaemonSet => [RolloutAnnotations.OnConfigChange, NoNewPrivileges],
            Job { Metadata.OwnerReferences: [{ Kind: CronJob.KindName }] } => [], // it follows its CronJob
            _ => WorkloadTraits.IsWorkload(resource) ? [NoNewPrivileges] : [],
        };

    public static bool IsOn(Resource workload, string setting) =>
        workload is StatefulSet set && setting == AutomaticFailover.Annotation
            ? AutomaticFailover.IsOn(set, set.Spec.Template)
        : workload.Metadata.Annotations.GetValueOrDefault(setting) is var value && workload.IsLegacy()
            ? value != "false"
        : value == "true";

    /// <summary>A legacy workload with the same settings, all written.</summary>
    public static Resource WrittenOut(Resource workload)
    {
        var stored = workload.Metadata.Annotations;
        var written = Of(workload)
            .Aggregate(workload, (each, name) => With(each, name, stored.GetValueOrDefault(name) != "false"));
        return written with { Metadata = written.Metadata with { Behavior = WorkloadBehavior.Kubernetes } };
    }

    /// <summary>Turns on those of the settings that are absent.</summary>
    public static Resource WithDefaults(Resource workload, IEnumerable<string> settings) =>
        settings.Except(workload.Metadata.Annotations.Keys).Aggregate(workload, (each, name) => With(each, name, true));

    public static Resource With(Resource resource, string name, bool isOn) =>
        resource with
        {
            Metadata = resource.Metadata with
            {
                Annotations = new Dictionary<string, string>(resource.Metadata.Annotations)
                {
                    [name] = isOn ? "true" : "false",
                },
            },
        };
}
