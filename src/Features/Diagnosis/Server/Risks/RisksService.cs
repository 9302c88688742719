using Google.Protobuf.Collections;
using Grpc.Core;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.ApiServer.Nodes;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Contracts;
using Orchestrator.ControlPlane.Metrics;
using Orchestrator.ServerCore.Peering;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Risks;

/// <summary>Serves <c>orch status --risks</c> from this server's own copy of the state.</summary>
sealed class RisksService(
    RequestPipeline pipeline,
    ClusterStore store,
    PeerClients peers,
    IClusterMetrics metrics,
    ClusterOutcomes outcomes,
    TimeProvider clock
) : Contracts.Risks.RisksBase
{
    public override Task<RisksReply> Assess(RisksRequest request, ServerCallContext context) =>
        RpcErrors.Translated(async () =>
        {
            // The texts name pods, claims and the reasons of the scheduler.
            pipeline.Authorize(context.User(), new("list", "", "pods", request.Namespace));
            var token = context.CancellationToken;
            var reported = outcomes.GatherAsync(runTests: false, token);
            var voters = await VotersAsync(token);
            var usage = await metrics.GatherAsync(token);
            var ingresses = usage.Ingresses.Select(each => each.Ingress);
            var state = store.Current;
            RisksReply reply = new()
            {
                Machines =
                {
                    new RiskAssessment(
                        state,
                        voters,
                        ingresses,
                        clock.GetUtcNow(),
                        usage.Replicas,
                        token
                    ).OfEachMachine(),
                },
                NotBackedUp = { new DataRisks(state, clock.GetUtcNow()).NotBackedUp() },
            };
            Exposure exposure = new(state, await reported);
            foreach (var machine in reply.Machines)
                exposure.AddTo(machine);
            Restrict(reply, request.Namespace, new Visibility(state, pipeline.Registry, context.User()).Lists);
            return reply;
        });

    internal static void Restrict(RisksReply reply, string @namespace, Func<string, string, bool> mayList)
    {
        SortedSet<string> hidden = new(StringComparer.Ordinal);
        foreach (var machine in reply.Machines)
        {
            Filter(machine.Risks, risk => (risk.Kind, risk.Namespace));
            Filter(machine.Exposed, port => (port.Kind, port.Namespace));
        }

        Filter(reply.NotBackedUp, risk => (risk.Kind, risk.Namespace));
        reply.Hidden.AddRange(hidden);

        void Filter<T>(RepeatedField<T> items, Func<T, (string Kind, string Namespace)> subjectOf)
        {
            var visible = items
                .Select(item => (Item: item, Subject: subjectOf(item)))
                .Where(each => @namespace is "" || each.Subject.Kind is "" || each.Subject.Namespace == @namespace)
                .ToLookup(each => each.Subject.Kind is "" || mayList(each.Subject.Kind, each.Subject.Namespace));
            items.Clear();
            items.AddRange(visible[true].Select(each => each.Item));
            hidden.UnionWith(visible[false].Select(each => each.Subject.Kind));
        }
    }

    async Task<Dictionary<string, bool>> VotersAsync(CancellationToken token)
    {
        var known = ServerInfo.All(store.Current);
        var voters = await Task.WhenAll(
            store.Members.Select(async member =>
            {
                var server = known.FirstOrDefault(each => each.Raft == $"{member}");
                return (
                    server?.Name ?? $"{member}",
                    member.Equals(store.Self) || await peers.RespondsAsync(server, token)
                );
            })
        );
        return voters.ToDictionary();
    }
}
