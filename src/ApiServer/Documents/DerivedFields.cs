using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.Model;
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
    public static void Add(Resource resource, JsonObject json)
    {
        if (resource is Job { Status.StartTime: null })
            At(json, "status").Remove("ready");
        if (resource is Job { Status.Terminating: not null } observed)
            AddToJob(observed.Spec, At(json, "status"));
        if (resource is PersistentVolumeClaim)
            AddDataSource(At(json, "spec"));
        switch (resource)
        {
            case StatefulSet when At(json, "metadata")["annotations"] is JsonObject annotations:
                if (annotations.Remove(AutomaticFailover.OptInMarker) && annotations.Count == 0)
                    At(json, "metadata").Remove("annotations");
                break;
            case Job { Metadata.Uid: { } uid } job when ((bool?)json["spec"]?["manualSelector"] != true):
                var labels = At(json, "spec", "template", "metadata", "labels");
                (labels[Job.UidLabel], labels[Job.OldUidLabel]) = (uid, uid);
                (labels[Job.NameLabel], labels[Job.OldNameLabel]) = (job.Name, job.Name);
                At(json, "spec", "selector", "matchLabels")[Job.UidLabel] = uid;
                break;
            case ControllerRevision { Data.Spec.Template.Spec.Containers.Count: > 0 }:
                At(json, "data", "spec", "template")["$patch"] = "replace"; // kubectl undoes a rollout by this patch
                json["data"] = Sorted(json["data"]); // clients compare its bytes with a patch of their own
                break;
            case Namespace:
                At(json, "spec").TryAdd("finalizers", new JsonArray("kubernetes"));
                break;
            case Node { Status.NodeInfo.AgentVersion: { } version } node:
                At(json, "status", "nodeInfo").TryAdd("kubeletVersion", KubernetesVersion.Of(version));
                if (node.Status.NodeInfo.KubeletPort is { } port)
                    At(json, "status", "daemonEndpoints", "kubeletEndpoint")["Port"] = port;
                break;
            case IpAddressPool { Spec.AutoAssign: false }:
                At(json, "spec").TryAdd("autoAssign", false); // a record leaves false out, and the real CRD defaults to true
                break;
            case Gateway or HttpRoute:
                foreach (
                    var condition in json["status"]
                        .ObjectsIn("parents")
                        .Append(json["status"])
                        .SelectMany(each => each.ObjectsIn("conditions"))
                )
                    condition.TryAdd("message", ""); // the real CRDs require one
                break;
            case PersistentVolumeClaim { Status.Phase: ClaimPhase.Bound }:
                At(json, "status").TryAdd("accessModes", json["spec"]?["accessModes"]?.DeepClone());
                break;
            case PersistentVolume { Spec.ClaimRef.Uid: not null }:
                At(json, "spec", "claimRef").TryAdd("apiVersion", "v1");
                At(json, "spec", "claimRef").TryAdd("kind", PersistentVolumeClaim.KindName);
                break;
            case Service service:
                AddToService(service.Spec, At(json, "spec"));
                break;
            case Pod pod:
                AddToPod(pod, At(json, "spec"), At(json, "status"));
                break;
        }
    }

    static void AddToPod(Pod pod, JsonObject spec, JsonObject status)
    {
        spec.TryAdd("priority", 0);
        spec.TryAdd("preemptionPolicy", nameof(PreemptionPolicy.PreemptLowerPriority));
        status.TryAdd("qosClass", Quality.Of(pod.Spec).ToString());
        if (pod.Status.HostIp is { } address)
            status.TryAdd("hostIPs", new JsonArray(new JsonObject { ["ip"] = address }));
        if (pod.Spec.SchedulingGates.Count == 0 || pod.Status.Conditions.Find(PodConditions.PodScheduled) is not null)
            return;
        var gated = new Condition
        {
            Type = PodConditions.PodScheduled,
            Status = ConditionStatus.False,
            Reason = "SchedulingGated",
            Message = "Scheduling is blocked due to non-empty scheduling gates",
            LastTransitionTime = pod.Metadata.CreationTimestamp,
        };
        (status["conditions"] ??= new JsonArray())
            .AsArray()
            .Add(JsonSerializer.SerializeToNode(gated, ModelJson.SchemaOf<Condition>()));
    }

    // Provisioners read the one, and volume populators the other.
    static void AddDataSource(JsonObject spec)
    {
        if (spec["dataSource"] is { } source)
            spec.TryAdd("dataSourceRef", source.DeepClone());
        else if (spec["dataSourceRef"] is JsonObject reference && reference["namespace"] is null)
            spec["dataSource"] = reference.DeepClone();
    }

    static void AddToJob(JobSpec spec, JsonObject status)
    {
        status.TryAdd("ready", 0);
        status.TryAdd("uncountedTerminatedPods", new JsonObject());
        if (spec.BackoffLimitPerIndex is not null)
            status.TryAdd("failedIndexes", "");
    }

    static void AddToService(ServiceSpec spec, JsonObject json)
    {
        if (!spec.IsOnNodes && json["externalIPs"] is null)
            json.Remove("externalTrafficPolicy");
        if (spec.Type == ServiceType.ExternalName)
            json.Remove("internalTrafficPolicy");
        if (spec.Type == ServiceType.ExternalName || spec.ClusterIp is not { } address)
            return;
        json.TryAdd("clusterIPs", new JsonArray(address));
        json.TryAdd("ipFamilies", new JsonArray(nameof(IpFamily.IPv4)));
        json.TryAdd("ipFamilyPolicy", nameof(IpFamilyPolicy.SingleStack));
    }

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
