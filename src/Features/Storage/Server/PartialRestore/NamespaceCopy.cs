using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.ApiServer.Rollbacks;
using Orchestrator.Model;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile;
using Orchestrator.Reconcile.Routes;
using Orchestrator.Registry;

namespace Orchestrator.Volumes.PartialRestore;

/// <summary>Adapts objects to another namespace, so that they take nothing from the original. Pure.</summary>
static class NamespaceCopy
{
    /// <summary>Null if the object can be copied.</summary>
    /// <param name="isNamed">The user selected its kind.</param>
    public static string? WhySkipped(Resource saved, bool isNamed) =>
        (saved, saved.ApiVersion.Split('/')[0]) switch
        {
            (not Namespace and { Namespace: "" }, _) => "it is cluster-scoped, and belongs to the original",
            (Secret { Type: Rollback.HelmRelease }, _) => "with this record Helm would change the original",
            (Model.Services.Ingress, _)
            or (_, ControllerSwitches.GatewayApi or ControllerSwitches.CertManager or ControllerSwitches.MetalLb) =>
                "it would take the original's host names or addresses",
            (Unstructured, var group)
                when !isNamed && group.Contains('.') && !group.EndsWith(".k8s.io", StringComparison.Ordinal) =>
                "its operator may use the original's hosts or storage; restore it by name to copy it",
            _ => WorkloadTraits.PodSpecOf(saved) switch
            {
                { HostNetwork: true } => "it would take the original's ports on the host network",
                { } spec when spec.Volumes.Any(volume => WritesShared(spec, volume)) =>
                    "it would write to the original's host path or external volume",
                _ => null,
            },
        };

    public static Resource Of(Resource saved, string source, string target, Action<string> note)
    {
        var annotations = saved
            .Metadata.Annotations.Where(each =>
                each.Key
                    is not (NamespaceGrants.Hosts or ComposeNetworks.Annotation or ComposeNetworks.DeniedAnnotation)
            )
            .ToDictionary(each => each.Key, each => each.Key == BackupView.HelmNamespace ? target : each.Value);
        var metadata =
            saved is Namespace
                ? saved.Metadata with
                {
                    Name = target,
                    Labels = saved.Metadata.Labels.ToDictionary(
                        each => each.Key,
                        each => each.Key == Namespace.NameLabel ? target : each.Value
                    ),
                }
                : saved.Metadata with
                {
                    Namespace = target,
                };
        var copy = saved with { Metadata = metadata with { Annotations = annotations } };
        if (Mentions(saved, $".{source}.svc"))
            note($"it still names a Service of {source}");
        if (
            WorkloadTraits.PodSpecOf(copy) is { } spec
            && spec.AllContainers().Any(each => each.Ports.Any(port => port.HostPort > 0))
        )
        {
            note("without its host ports");
            copy = RolledOutImages.WithSpec(
                copy,
                spec with
                {
                    Containers = Unpublished(spec.Containers),
                    InitContainers = Unpublished(spec.InitContainers),
                }
            );
        }

        if (copy is CronJob or Job or VolumeBackupSchedule)
            note("suspended");
        return copy switch
        {
            CronJob each => each with { Spec = each.Spec with { Suspend = true } },
            Job each => each with { Spec = each.Spec with { Suspend = true } },
            VolumeBackupSchedule each => each with { Spec = each.Spec with { Suspend = true } },
            Service service => RestoredService.Internal(service, note),
            Unstructured { Key.Kind: "RoleBinding.rbac.authorization.k8s.io" } binding => WithOwnAccounts(
                binding,
                source,
                target
            ),
            _ => copy,
        };
    }

    static bool WritesShared(PodSpec spec, Volume volume) =>
        (volume.HostPath is not null || ExternalSource.Of(volume, "") is { ReadOnly: false })
        && spec.AllContainers()
            .SelectMany(each => each.VolumeMounts)
            .Any(mount => mount.Name == volume.Name && !mount.ReadOnly);

    static bool Mentions(Resource saved, string text) =>
        (saved is Secret secret ? secret.Content().Select(each => each.Value) : [ModelJson.Encode(saved)]).Any(bytes =>
            bytes.AsSpan().IndexOf(Encoding.UTF8.GetBytes(text)) >= 0
        );

    static List<Container> Unpublished(IEnumerable<Container> containers) =>
        [
            .. containers.Select(each =>
                each with
                {
                    Ports = [.. each.Ports.Select(port => port with { HostPort = null })],
                }
            ),
        ];

    static Unstructured WithOwnAccounts(Unstructured binding, string source, string target)
    {
        if (binding.Field("subjects") is not { } field || JsonNode.Parse(field.GetRawText()) is not JsonArray subjects)
            return binding;
        foreach (var subject in subjects.OfType<JsonObject>().Where(each => $"{each["namespace"]}" == source))
            subject["namespace"] = target;
        return binding.WithField("subjects", subjects);
    }
}
