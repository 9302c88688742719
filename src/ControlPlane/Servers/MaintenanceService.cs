using System.Net;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Peering;
using Orchestrator.ServerCore.Security;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Servers;

/// <summary>The servers themselves: how they are, who takes part, and the backup of what they hold.</summary>
sealed partial class MaintenanceService(
    ClusterStore store, PeerClients peers, ControlPlaneOptions options, TimeProvider clock, ILogger<MaintenanceService> log,
    Gate gate, IStoredImages? images = null, VipMonitor? vip = null) : Maintenance.MaintenanceBase
{
    public override Task<ServerStatus> Status(StatusRequest request, ServerCallContext context)
    {
        var state = store.Current;
        var figures = store.Figures;
        var status = new ServerStatus
        {
            Name = options.ServerName,
            Version = options.Version,
            Role = store.IsLeader ? MemberRole.Leader : store.Members.Contains(store.Self) ? MemberRole.Follower : MemberRole.Learner,
            Leader = NameOfLeader(state),
            Term = figures.Term,
            AppliedIndex = figures.AppliedIndex,
            SnapshotIndex = figures.SnapshotIndex,
            Revision = state.Revision,
            OldestRevision = long.Min(store.OldestRevision, store.Archive?.Floor ?? long.MaxValue),
            Objects = state.Count,
            DataBytes = figures.DataBytes,
            Disk = store.Disk,
            CertificateStartUnixSeconds = new DateTimeOffset(gate.Credentials.Current.Certificate.NotBefore).ToUnixTimeSeconds(),
            CertificateEndUnixSeconds = new DateTimeOffset(gate.Credentials.Current.Certificate.NotAfter).ToUnixTimeSeconds(),
            EncryptionKey = store.ActiveKeyId ?? "",
            HasObsoleteFiles = store.HasObsoleteFiles,
            Failure = store.Failed.IsCompletedSuccessfully ? store.Failed.Result.Message : "",
        };
        status.Voters.AddRange(store.Members.Select(member => member.ToString()));
        if (IPAddress.TryParse(request.MisplacedAt, out var address) && context.Caller() is { Purpose: Purpose.Server } caller) gate.Conflicts.MisplacedServer(caller.Name, address);
        status.Conflicts.AddRange(gate.Conflicts.Current);
        vip?.AddTo(status);
        return Task.FromResult(status);
    }

    public override Task<ListMembersReply> ListMembers(ListMembersRequest request, ServerCallContext context) => Task.FromResult(Members(store.Current));

    public override Task<ListMembersReply> AddMember(AddMemberRequest request, ServerCallContext context) => RpcErrors.Translated(async () =>
    {
        if (request.Name.Length == 0) throw RpcErrors.Invalid("the server's name is required");
        if (!IPEndPoint.TryParse(request.Raft, out var raft)) throw RpcErrors.Invalid($"\"{request.Raft}\" is not an address:port");
        if (!Uri.TryCreate(request.Api, UriKind.Absolute, out _)) throw RpcErrors.Invalid($"\"{request.Api}\" is not a valid API URL");
        var state = await store.ReadAsync(context.CancellationToken);
        var other = ServerInfo.All(state).FirstOrDefault(each => (each.Name == request.Name) != (each.Raft == request.Raft));
        if (other is not null) throw Refused($"a server {other.Name} already exists at {other.Raft}; remove it first: orch cluster remove {other.Name}");
        if (ClusterVersion.Refusal($"server {request.Name}", request.Version) is { } tooOld) throw Refused(tooOld);
        var info = new ServerInfo(request.Name, raft.ToString(), request.Api.TrimEnd('/'), request.Version) { Features = ServerInfo.FeatureNames };
        if (info.Put(state) is { } operation) await WriteAsync([operation], context);
        Added(info.Name, info.Raft);
        return Members(store.Current);
    });

    public override Task<ListMembersReply> PromoteMember(PromoteMemberRequest request, ServerCallContext context) => RpcErrors.Translated(async () =>
    {
        var info = Named(await store.ReadAsync(context.CancellationToken), request.Name);
        if (info.Votes(store)) throw Refused($"server {info.Name} is already a voter");
        await ChangeAsync(info, add: true, context.CancellationToken);
        Promoted(info.Name, info.Raft);
        return Members(store.Current);
    });

    public override Task<ListMembersReply> RemoveMember(RemoveMemberRequest request, ServerCallContext context) => RpcErrors.Translated(async () =>
    {
        var state = await store.ReadAsync(context.CancellationToken);
        var info = Named(state, request.Name);
        // Once it is out it is cut off, and could not say how that went.
        if (info.Name == options.ServerName && store.Members.Count > 1) throw new RpcException(new Status(StatusCode.Unavailable, $"server {info.Name} can't remove itself; send the request to another server"));
        if (info.Votes(store))
        {
            await CheckMajorityWithoutAsync(state, info, context.CancellationToken);
            if (images is not null && await images.CountOnlyOnAsync(info, state, context.CancellationToken) is > 0 and var blobs)
                throw Refused($"server {info.Name} has the only copy of {blobs} image blobs; the others are copying "
                    + "them, so try again in a moment. If their disks are full, `orch image prune` first");
            await ChangeAsync(info, add: false, context.CancellationToken);
        }

        await WriteAsync([new Delete(info.Key), .. MemberRecord.Removal(state, info.Name, clock.GetUtcNow(), options.CertificateLife)], context);
        Removed(info.Name, info.Raft);
        return Members(store.Current);
    });

    /// <summary>A removal must not leave a cluster that can't write.</summary>
    async Task CheckMajorityWithoutAsync(ClusterState state, ServerInfo leaving, CancellationToken token)
    {
        var staying = store.Members.Select(member => member.ToString()).Where(raft => raft != leaving.Raft).ToList();
        var known = ServerInfo.All(state).ToDictionary(each => each.Raft);
        var answers = await Task.WhenAll(staying.Select(raft => raft == store.Self.ToString() ? Task.FromResult(true) : peers.RespondsAsync(known.GetValueOrDefault(raft), token)));
        var majority = (staying.Count / 2) + 1;
        var alive = answers.Count(answers => answers);
        if (staying.Count == 0) throw Refused("the last server can't be removed");
        if (alive < majority)
            throw Refused($"removing {leaving.Name} would lose quorum: only {alive} of {staying.Count} voting servers would respond, and {majority} are needed; restore the others, or remove dead servers first");
    }

    async Task ChangeAsync(ServerInfo info, bool add, CancellationToken token)
    {
        try
        {
            await store.ChangeMembersAsync(IPEndPoint.Parse(info.Raft), add, token);
        }
        catch (MembershipException refused)
        {
            throw new RpcException(new Status(StatusCode.Aborted, refused.Message));
        }
    }

    async Task WriteAsync(IReadOnlyList<Operation> operations, ServerCallContext context)
    {
        var result = await store.WriteAsync(new Command(Guid.NewGuid().ToString("N"), clock.GetUtcNow(), context.Caller().Name) { Operations = operations }, context.CancellationToken);
        if (result is not (Applied or NotFound)) throw RpcErrors.Of(result);
    }

    static ServerInfo Named(ClusterState state, string name) => ServerInfo.All(state).FirstOrDefault(each => each.Name == name)
        ?? throw new RpcException(new Status(StatusCode.NotFound, $"server {name} not found; the servers are {string.Join(", ", ServerInfo.All(state).Select(each => each.Name))}"));

    static RpcException Refused(string why) => new(new Status(StatusCode.FailedPrecondition, why));

    string NameOfLeader(ClusterState state) =>
        store.Leader is not { } leader ? "" : ServerInfo.All(state).FirstOrDefault(each => each.Raft == leader.Raft.ToString())?.Name ?? leader.Raft.ToString();

    ListMembersReply Members(ClusterState state)
    {
        var reply = new ListMembersReply();
        var voters = store.Members.Select(member => member.ToString()).ToHashSet();
        var leader = store.Leader?.Raft.ToString();
        foreach (var server in ServerInfo.All(state))
        {
            var role = server.Raft == leader ? MemberRole.Leader : voters.Contains(server.Raft) ? MemberRole.Follower : MemberRole.Learner;
            reply.Members.Add(new Member { Name = server.Name, Role = role, Raft = server.Raft, Api = server.Api, Version = server.Version });
            voters.Remove(server.Raft);
        }

        reply.Members.AddRange(voters.Order(StringComparer.Ordinal).Select(raft => new Member { Raft = raft, Role = raft == leader ? MemberRole.Leader : MemberRole.Follower }));
        return reply;
    }

    [LoggerMessage(EventIds.MemberAdded, LogLevel.Information, "Server {Name} at {Raft} joined as a learner")]
    partial void Added(string name, string raft);

    [LoggerMessage(EventIds.MemberPromoted, LogLevel.Information, "Server {Name} at {Raft} was promoted to a voter")]
    partial void Promoted(string name, string raft);

    [LoggerMessage(EventIds.MemberRemoved, LogLevel.Information, "Server {Name} at {Raft} was removed from the cluster")]
    partial void Removed(string name, string raft);
}
