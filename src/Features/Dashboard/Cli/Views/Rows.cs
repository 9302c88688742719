using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiMachinery.Tables;
using Orchestrator.Model;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Events;
using Orchestrator.Model.Gateways;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Cli.Dashboard.Views;

/// <summary>What a list needs of an object: the cells of <c>orch get -o wide</c>, and a few facts by kind.</summary>
sealed class Rows(ResourceDefinition kind)
{
    readonly List<Column> _columns = [.. Table.Of(kind).Where(each => each.Name is not ("NAME" or "AGE"))];

    public IEnumerable<string> Columns => _columns.Select(each => each.Name);

    /// <summary>The workload that a user thinks of as the pod's: its Deployment, not its ReplicaSet.</summary>
    public static string? WorkloadOf(Pod pod)
    {
        if (pod.Metadata.Controller() is not { } owner)
            return null;
        var suffix = $"-{pod.Metadata.Labels.GetValueOrDefault("pod-template-hash")}";
        return owner.Kind == ReplicaSet.KindName && owner.Name.EndsWith(suffix, StringComparison.Ordinal)
            ? $"{Deployment.KindName}/{owner.Name[..^suffix.Length]}"
            : OwnerOf(pod);
    }

    public static string? OwnerOf(Resource resource) =>
        resource.Metadata.Controller() is { } owner
            ? $"{Kinds.StorageName(owner.ApiVersion, owner.Kind)}/{owner.Name}"
            : null;

    public JsonObject Of(Resource resource, DateTimeOffset now)
    {
        var row = Facts(resource);
        row["namespace"] = resource.Namespace;
        row["name"] = resource.Name;
        row["created"] = resource.Metadata.CreationTimestamp?.ToUnixTimeMilliseconds();
        row["owner"] = OwnerOf(resource);
        row["health"] = ObjectHealth.Of(resource);
        row["cells"] = _columns.Select(column => column.Cell(resource, now)).ToJson();
        return row;
    }

    static JsonObject Facts(Resource resource) =>
        resource switch
        {
            Pod pod => new()
            {
                ["node"] = pod.Spec.NodeName,
                ["workload"] = WorkloadOf(pod),
                ["status"] = PodTable.Status(pod),
                ["finished"] = pod.IsTerminal(),
                ["cpu"] = pod.Spec.Reserved(ResourceNames.Cpu).Millis,
                ["memory"] = pod.Spec.Reserved(ResourceNames.Memory).Units,
            },
            Node node => new()
            {
                ["ready"] = node.IsReady(),
                ["cordoned"] = node.Spec.Unschedulable,
                ["cpu"] = node.Status.Allocatable.GetValueOrDefault(ResourceNames.Cpu).Millis,
                ["memory"] = node.Status.Allocatable.GetValueOrDefault(ResourceNames.Memory).Units,
            },
            Deployment each => Workload(each, each.Spec.Template),
            StatefulSet each => Workload(each, each.Spec.Template),
            DaemonSet each => Workload(each, each.Spec.Template),
            Job each => Workload(each, each.Spec.Template),
            CronJob each => Workload(each, each.Spec.JobTemplate.Spec.Template),
            ReplicaSet set => Revision(set, RolloutAnnotations.RevisionOf(set), set.Spec.Template),
            ControllerRevision revision => Revision(revision, revision.Revision, revision.Data.Spec.Template),
            Ingress ingress => RouteFacts.Of(ingress),
            HttpRoute route => RouteFacts.Of(route),
            EndpointSlice slice => RouteFacts.Of(slice),
            Secret { Type: SecretTypes.Tls } secret => RouteFacts.OfCertificate(secret),

            _ when EventView.Of(resource) is { } seen => new()
            {
                ["type"] = seen.Type,
                ["reason"] = seen.Reason,
                ["message"] = seen.Message,
                ["about"] = $"{seen.ObjectKind}/{seen.ObjectName}",
                ["count"] = seen.Count,
                ["last"] = seen.LastSeen?.ToUnixTimeMilliseconds(),
            },
            _ => [],
        };

    static JsonObject Workload(Resource workload, PodTemplate template)
    {
        var replicas = ObjectHealth.ReplicasOf(workload);
        return new()
        {
            ["desired"] = replicas?.Desired,
            ["ready"] = replicas?.Ready,
            ["updated"] = replicas?.Updated,
            ["images"] = template.Spec.Containers.Select(container => container.Image).ToJson(),
        };
    }

    static JsonObject Revision(Resource revision, long number, PodTemplate template)
    {
        var facts = Workload(revision, template);
        facts["revision"] = number;
        facts["cause"] = revision.Metadata.Annotations.GetValueOrDefault(RolloutAnnotations.ChangeCause);
        facts["failure"] = revision.Metadata.Annotations.GetValueOrDefault(RolloutAnnotations.Failed);
        return facts;
    }
}
