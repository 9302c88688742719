using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Defaulting;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.Model.Gateways;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.Services;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Workloads;

namespace Orchestrator.ApiServer.Documents;

/// <summary>Fields that Kubernetes stores and that follow from others here, so objects of every release show them.</summary>
static class DerivedFields
{
    /// <param name="withStatus">False if the caller will not look at the status.</param>
    public static void Add(Resource resource, TypedObject shown, bool withStatus)
    {
        switch (resource)
        {
            case Pod pod:
                shown
                    .Ensure("spec")
                    .Default("priority", 0)
                    .Default("preemptionPolicy", nameof(PreemptionPolicy.PreemptLowerPriority));
                if (withStatus)
                    AddToPod(pod, shown.Ensure("status"));
                break;
            case StatefulSet when shown.Ensure("metadata")["annotations"] is JsonObject annotations:
                if (annotations.Remove(AutomaticFailover.OptInMarker) && annotations.Count == 0)
                    shown.Ensure("metadata").Remove("annotations");
                break;
            case Job job:
                AddToJob(job, shown.Ensure("spec"), shown.Ensure("status"));
                break;
            case ControllerRevision { Data.Spec.Template.Spec.Containers.Count: > 0 }:
                var data = shown["data"] as JsonObject ?? [];
                At(data, "spec", "template")["$patch"] = "replace"; // kubectl undoes a rollout by this patch
                shown.Put("data", Sorted(data)); // clients compare its bytes with a patch of their own
                break;
            case Namespace:
                shown.Ensure("spec").DefaultTo("finalizers", new JsonArray("kubernetes"));
                break;
            case Node { Status.NodeInfo.AgentVersion: { } version } node:
                shown.Ensure("status").Ensure("nodeInfo").Default("kubeletVersion", KubernetesVersion.Of(version));
                if (node.Status.NodeInfo.KubeletPort is { } port)
                    shown.Ensure("status").Ensure("daemonEndpoints").Ensure("kubeletEndpoint").Put("Port", port);
                break;
            case PersistentVolumeClaim claim:
                AddDataSource(shown.Ensure("spec"));
                if (claim.Status.Phase == ClaimPhase.Bound)
                    shown.Ensure("status").DefaultTo("accessModes", shown.Ensure("spec")["accessModes"]);
                break;
            case PersistentVolume { Spec.ClaimRef.Uid: not null }:
                shown
                    .Ensure("spec")
                    .Ensure("claimRef")
                    .Default("apiVersion", "v1")
                    .Default("kind", PersistentVolumeClaim.KindName);
                break;
            case Service service:
                AddToService(service.Spec, shown.Ensure("spec"));
                break;
        }
    }

    /// <summary>For the kinds of add-ons, which upstream has no structs for. Changes and returns the JSON.</summary>
    public static JsonObject AddToAddOn(Resource resource, JsonObject json)
    {
        if (resource is IpAddressPool { Spec.AutoAssign: false })
            At(json, "spec").TryAdd("autoAssign", false); // a record leaves false out, and the real CRD defaults to true
        if (resource is Gateway or HttpRoute)
        {
            var statuses = json["status"].ObjectsIn("parents").Append(json["status"]);
            foreach (var condition in statuses.SelectMany(each => each.ObjectsIn("conditions")))
                condition.TryAdd("message", ""); // the real CRDs require one
        }

        return json;
    }

    static void AddToPod(Pod pod, TypedObject status)
    {
        status.Default("qosClass", Quality.Of(pod.Spec).ToString());
        if (pod.Status.HostIp is { } address && !status.Has("hostIPs"))
            status.Append("hostIPs", new() { ["ip"] = address });
        if (pod.Spec.SchedulingGates.Count == 0 || pod.Status.Conditions.Find(PodConditions.PodScheduled) is not null)
            return;
        JsonObject gated = new()
        {
            ["type"] = PodConditions.PodScheduled,
            ["status"] = nameof(ConditionStatus.False),
            ["lastTransitionTime"] = pod.Metadata.CreationTimestamp is { } time ? $"{time.UtcDateTime:s}Z" : null,
            ["reason"] = "SchedulingGated",
            ["message"] = "Scheduling is blocked due to non-empty scheduling gates",
        };
        status.Append("conditions", gated);
    }

    // Provisioners read the one, and volume populators the other.
    static void AddDataSource(TypedObject spec)
    {
        var (source, reference) = (spec.Find("dataSource"), spec.Find("dataSourceRef"));
        if (source is not null && reference is null)
            Copy(source, spec.Ensure("dataSourceRef"));
        else if (source is null && reference?.Has("namespace") == false)
            Copy(reference, spec.Ensure("dataSource"));

        static void Copy(TypedObject from, TypedObject to) =>
            to.DefaultTo("apiGroup", from["apiGroup"]).DefaultTo("kind", from["kind"]).DefaultTo("name", from["name"]);
    }

    static void AddToJob(Job job, TypedObject spec, TypedObject status)
    {
        if (job.Status.StartTime is null)
            status.Remove("ready");
        if (job.Status.Terminating is not null)
            status.Default("ready", 0).Ensure("uncountedTerminatedPods");
        if (job is { Status.Terminating: not null, Spec.BackoffLimitPerIndex: not null })
            status.Default("failedIndexes", "");
        if (job.Metadata.Uid is not { } uid || (bool?)spec["manualSelector"] == true)
            return;
        JsonObject labels = new()
        {
            [Job.UidLabel] = uid,
            [Job.OldUidLabel] = uid,
            [Job.NameLabel] = job.Name,
            [Job.OldNameLabel] = job.Name,
        };
        spec.Ensure("template").Ensure("metadata").Merge("labels", labels, overwrite: true);
        spec.Ensure("selector").Merge("matchLabels", [new(Job.UidLabel, uid)], overwrite: true);
    }

    static void AddToService(ServiceSpec spec, TypedObject shown)
    {
        if (!spec.IsOnNodes && !shown.Has("externalIPs"))
            shown.Remove("externalTrafficPolicy");
        if (spec.Type == ServiceType.ExternalName)
            shown.Remove("internalTrafficPolicy");
        if (spec.Type == ServiceType.ExternalName || spec.ClusterIp is not { } address)
            return;
        shown
            .DefaultTo("clusterIPs", new JsonArray(address))
            .DefaultTo("ipFamilies", new JsonArray(nameof(IpFamily.IPv4)))
            .Default("ipFamilyPolicy", nameof(IpFamilyPolicy.SingleStack));
    }

    [return: NotNullIfNotNull(nameof(node))]
    static JsonNode? Sorted(JsonNode? node) =>
        node switch
        {
            JsonObject members => new JsonObject(
                members
                    .OrderBy(each => each.Key, StringComparer.Ordinal)
                    .Select(each => KeyValuePair.Create(each.Key, Sorted(each.Value)))
            ),
            JsonArray list => new JsonArray([.. list.Select(Sorted)]),
            _ => node?.DeepClone(),
        };

    static JsonObject At(JsonObject json, params string[] path) =>
        path.Aggregate(json, (parent, name) => (parent[name] ??= new JsonObject()).AsObject());
}
