using Grpc.Core;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.ApiServer.Nodes;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Store;

namespace Orchestrator.Registry;

/// <summary>`orch image verify`: gathers the results of the nodes. One that fails does not stop the others.</summary>
sealed class NodeImages(ClusterStore store, INodeGateway gateway)
{
    public async Task<VerifyImagesReply> VerifyAsync(VerifyImagesRequest request, CancellationToken token)
    {
        var nodes = store.Current.All<Node>(Node.KindName).Select(node => node.Name).ToList();
        if (request.Nodes.Except(nodes).FirstOrDefault() is { } unknown)
            throw RpcErrors.NotFound(new ResourceKey(Node.KindName, "", unknown));
        var asked = request.Nodes.Count > 0 ? request.Nodes.Distinct() : nodes;
        VerifyImagesReply all = new();
        foreach (var reply in await Task.WhenAll(asked.Select(node => AskAsync(node, request, token))))
            all.MergeFrom(reply);
        return all;
    }

    async Task<VerifyImagesReply> AskAsync(string node, VerifyImagesRequest request, CancellationToken token)
    {
        VerifyImagesReply reply = new();
        try
        {
            await using var call = await gateway.StartAsync(node, new Call { VerifyImages = request }, token);
            await foreach (var data in call.ReadAsync(token))
                reply.Images.Add(new VerifiedImage(VerifiedImage.Parser.ParseFrom(data)) { Node = node });
        }
        catch (RpcException failure)
        {
            var why = failure.Status.Detail;
            reply.Failures.Add(why.StartsWith($"node {node}", StringComparison.Ordinal) ? why : $"node {node}: {why}");
        }

        return reply;
    }
}
