using System.Text.Json.Nodes;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Workloads;

namespace Orchestrator.ApiServer.Documents;

/// <summary>Fields that Kubernetes stores and that follow from others here, so objects of every release show them.</summary>
static class DerivedFields
{
    public static void Add(Resource resource, JsonObject json)
    {
        switch (resource)
        {
            case Job { Metadata.Uid: { } uid } job when ((bool?)json["spec"]?["manualSelector"] != true):
                var labels = At(json, "spec", "template", "metadata", "labels");
                (labels[Job.UidLabel], labels[Job.OldUidLabel]) = (uid, uid);
                (labels[Job.NameLabel], labels[Job.OldNameLabel]) = (job.Name, job.Name);
                At(json, "spec", "selector", "matchLabels")[Job.UidLabel] = uid;
                break;
            case ControllerRevision { Data.Spec.Template.Spec.Containers.Count: > 0 }:
                At(json, "data", "spec", "template")["$patch"] = "replace"; // kubectl undoes a rollout by this patch
                break;
            case Namespace:
                At(json, "spec").TryAdd("finalizers", new JsonArray("kubernetes"));
                break;
            case Pod pod:
                At(json, "status").TryAdd("qosClass", Quality.Of(pod.Spec).ToString());
                if (pod.Status.HostIp is { } address)
                    At(json, "status").TryAdd("hostIPs", new JsonArray(new JsonObject { ["ip"] = address }));
                break;
        }
    }

    static JsonObject At(JsonObject json, params string[] path) =>
        path.Aggregate(json, (parent, name) => (parent[name] ??= new JsonObject()).AsObject());
}
