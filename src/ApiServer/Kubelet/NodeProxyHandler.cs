using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiServer.DynamicAdmission;
using Orchestrator.ApiServer.Nodes;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.ApiServer.Rest;
using Orchestrator.ApiServer.Streams;
using Orchestrator.Contracts;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Store;

namespace Orchestrator.ApiServer.Kubelet;

/// <summary><c>nodes/proxy</c>: the kubelet's read-only endpoints, over the node's session.</summary>
sealed class NodeProxyHandler(RequestPipeline pipeline, ClusterStore store, INodeGateway nodes) : IRestHandler
{
    public bool IsLongRunning => true;

    public bool Handles(RestRequest request) =>
        request is { Subresource: "proxy", Kind: { Group: "", Plural: "nodes" } };

    public async Task HandleAsync(RestRequest request)
    {
        var (http, token) = (request.Http, request.Token);
        ConnectRequest connect = new("nodes", "proxy", "", request.Name, new() { ["path"] = request.Tail });
        http.Response.Warn(await pipeline.AdmitConnectAsync(request.Caller, connect, token));
        var state = await store.ReadAsync(token);
        var node = NodeOf(request, state);
        var endpoint = KubeletEndpoint.Find(request.Tail)
            ?? throw new ApiException(404, "NotFound", KubeletEndpoint.NotFoundMessage);
        if (!HttpMethods.IsGet(http.Request.Method))
            throw RequestPaths.NotAllowed();

        http.Response.ContentType = endpoint.ContentType;
        if (endpoint.Path == KubeletEndpoint.Pods)
        {
            await http.Response.Body.WriteAsync(NodePodList.Encode(state, pipeline.Registry, node), token);
            return;
        }

        KubeletRequest wanted = new()
        {
            Path = endpoint.Path,
            OnlyCpuAndMemory = http.Request.Query[KubeletEndpoint.CpuAndMemoryParameter] == "true",
        };
        try
        {
            await using var call = await nodes.StartAsync(node, new Call { Kubelet = wanted }, token);
            await foreach (var data in call.ReadAsync(token))
                await http.Response.Body.WriteAsync(data.Memory, token);
        }
        catch (RpcException failure)
        {
            throw ApiException.Unavailable($"failed to get {endpoint.Path}: {failure.Reason()}");
        }
    }

    static string NodeOf(RestRequest request, ClusterState state)
    {
        var (_, name, port) = ProxyTarget.SplitName(request);
        var node = state.Find<Node>(Node.KindName, "", name) ?? throw ApiException.NotFound(request.Kind, name);

        // Clients copy the port from the Node's status, which shows 0 without a kubelet port.
        return port is "" or "0" || port == $"{node.Status.NodeInfo.KubeletPort ?? KubeletEndpoint.UsualPort}"
            ? name
            : throw ApiException.BadRequest(
                $"nodes/proxy reaches only the kubelet's endpoints; use pods/proxy for port {port}"
            );
    }
}
