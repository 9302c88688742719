using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Hosting;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;
using Orchestrator.ControlPlane.Mesh;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Security;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Nodes;

/// <summary>Stores the address and WireGuard keys of an ingress without an agent, and sends it the peers.</summary>
sealed class NetworkMembersService(
    ClusterStore store,
    SharedPeers peers,
    ControlPlaneOptions options,
    IHostApplicationLifetime lifetime,
    TimeProvider clock
) : NetworkMembers.NetworkMembersBase
{
    static readonly TimeSpan LongPoll = ClusterTiming.MemberPoll;

    public override Task<NetworkMemberConfig> Sync(NetworkMemberReport request, ServerCallContext context) =>
        RpcErrors.Translated(async () =>
        {
            var problem = await StoreAsync(context.Caller(), request, context.CancellationToken);
            var state = store.Current;
            if (DigestOf(peers.Of(state)) == request.PeersDigest)
                await store
                    .ChangeAsync(state.Revision, SharedPeers.IsNews, LongPoll, clock, lifetime.ApplicationStopping)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // a server that stops responds at once
            var current = peers.Of(store.Current);
            var digest = DigestOf(current);
            return new NetworkMemberConfig
            {
                Peers = digest == request.PeersDigest ? null : current,
                PeersDigest = digest,
                Problem = problem ?? "",
                LeaseSeconds = options.NodeLease.TotalSeconds,
            };
        });

    static ByteString DigestOf(Peers peers) => ByteString.CopyFrom(SHA256.HashData(peers.ToByteArray()));

    async Task<string?> StoreAsync(Identity caller, NetworkMemberReport report, CancellationToken token)
    {
        var state = await store.ReadAsync(token); // a server without a quorum may have outdated peers
        var (write, problem) = MemberCidrs.Decide(state, caller, report, options.ClusterCidr);
        List<Operation> operations = write is null ? [] : [write];
        if (problem is null && report.Mode == NetworkMemberMode.Managed)
        {
            operations.AddRange(NodeKeys.Decide(state, caller.Name, report.WireGuard));
            problem = report.WireGuard is { } keys ? NodeKeys.Rejection(state, caller.Name, keys) : null;
        }

        if (operations.Count == 0)
            return problem;
        Command command = new($"{Guid.NewGuid():N}", clock.GetUtcNow(), $"ingress/{caller.Name}")
        {
            Operations = operations,
        };
        return await store.WriteAsync(command, token) switch
        {
            Applied or Conflict or AlreadyExists or NotFound => problem, // the next report retries a lost race
            var rejected => throw RpcErrors.Of(rejected),
        };
    }
}
