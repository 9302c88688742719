using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiServer.Documents;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.Kubelet;

/// <summary>The kubelet's <c>/pods</c>. It comes from the store, since an agent's own copies hold the pods' tokens.</summary>
static class NodePodList
{
    public static byte[] Encode(ClusterState state, ResourceRegistry registry, string node)
    {
        ObjectCodec codec = new(registry, registry.FindByPlural("v1", "pods")!); // it is built in
        JsonArray items = [];
        foreach (var pod in state.PodsOn(node).Select(each => codec.Present(each)))
        {
            pod.Remove("kind");
            pod.Remove("apiVersion");
            items.Add((JsonNode)pod);
        }

        JsonObject list = new()
        {
            ["kind"] = "PodList",
            ["apiVersion"] = "v1",
            ["metadata"] = new JsonObject(),
            ["items"] = items,
        };
        return Encoding.UTF8.GetBytes(list.ToJsonString());
    }
}
