using Grpc.Core;
using Orchestrator.ApiServer.PodSecurity;
using Orchestrator.Contracts;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;

namespace Orchestrator.ApiServer.Grpc;

/// <summary>A published port is forwarded, not bound, so no bind fails when a program of the node has it.</summary>
public sealed partial class ClusterService
{
    public override Task<HeldPortsReply> HeldPorts(HeldPortsRequest request, ServerCallContext context) =>
        RpcErrors.Translated(async () =>
        {
            // Who may run an unconfined pod can see the same from inside it.
            pipeline.Authorize(context.User(), new("create", KindOf(Pod.KindName), request.Namespace));
            var state = await store.ReadAsync(context.CancellationToken);
            if (NodeSources.IsConfined(state, request.Namespace))
                pipeline.Authorize(context.User(), new("list", KindOf(Node.KindName), ""));
            if (request.Ports.Count > ushort.MaxValue)
                throw RpcErrors.Invalid($"at most {ushort.MaxValue} ports may be named");
            var nodes = state.All<Node>(Node.KindName).Where(node => node.IsReady());
            HeldPortsReply all = new();
            foreach (
                var reply in await Task.WhenAll(
                    nodes.Select(node => HeldPortsAsync(node.Name, request, context.CancellationToken))
                )
            )
                all.MergeFrom(reply);
            return all;
        });

    async Task<HeldPortsReply> HeldPortsAsync(string node, HeldPortsRequest request, CancellationToken token)
    {
        try
        {
            HeldPortsReply reply = new() { Nodes = { node } };
            await using var call = await calls.StartAsync(node, new Call { HeldPorts = request }, token);
            await foreach (var data in call.ReadAsync(token))
                reply.Ports.Add(new HeldPort(HeldPort.Parser.ParseFrom(data)) { Node = node });
            return reply;
        }
        catch (RpcException failure)
        {
            return new() { Failures = { failure.Status.Detail } };
        }
    }
}
