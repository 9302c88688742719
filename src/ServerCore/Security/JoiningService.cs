using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;
using Orchestrator.Contracts.Time;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Nodes;
using Orchestrator.ServerCore.Leading;
using Orchestrator.ServerCore.Peering;
using Orchestrator.Store;

namespace Orchestrator.ServerCore.Security;

/// <summary>How a machine gets its first certificate: for a token, under a name that is free, at an address that is reached. All of it holds, or nothing is changed.</summary>
sealed partial class JoiningService(
    ClusterStore store, ClusterAuthority authority, FailedTries failures, ControlPlaneOptions options, TimeProvider clock, ILogger<JoiningService> log) : Joining.JoiningBase
{
    static readonly TimeSpan ReachTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Tries of the whole when something else has changed meanwhile.</summary>
    const int Tries = 5;

    /// <summary>Characters of a token's id or secret; real ones are shorter by far.</summary>
    const int LongestPart = 256;

    public override Task<Authority> GetAuthority(GetAuthorityRequest request, ServerCallContext context) => RpcErrors.Translated(() =>
        Task.FromResult(new Authority { Roots = authority.Record.RootsPem, UnixMilliseconds = clock.GetUtcNow().ToUnixTimeMilliseconds(), ClusterCidr = $"{options.ClusterCidr}" }));

    public override Task<JoinReply> Join(JoinRequest request, ServerCallContext context) => RpcErrors.Translated(async () =>
    {
        for (var attempt = 1; ; attempt++)
        {
            var state = await store.ReadAsync(context.CancellationToken);
            var (token, revision) = Checked(state, request);
            var (member, notice) = Newcomer(state, token.Role, request.Name);
            var exposes = options.PodEncryption is null && MeshState.IsExposedBy(state, request.ReachedAt);
            CheckEncryption(state, request, exposes);
            if (!request.BehindNat || token.Role != Purpose.Agent) await CheckReachedAsync(request, token.Role, context.CancellationToken);
            var certificate = Signed(request, member);
            // Whoever is let in is known to the one who decides that a root is needed no more.
            List<Operation> operations = [new Expect(token.Key, revision), AuthorityRecord.Unchanged(state), .. member.Issued(certificate, previousKey: null).Put(state), .. Succession.Begin(state, member.Name)];
            if (state.Find(WireGuardRecord.KeyOf(member.Name)) is { } keys) operations.Add(new Delete(keys.Key)); // of the machine that had the name
            if (exposes)
            {
                operations.Add(state.Put(MeshState.Exposed.Name, PodEncryption.WireGuard));
                notice = $"{notice}{(notice is "" ? "" : "; ")}pod traffic would cross the internet, so the cluster now encrypts it: open UDP port {PodEncryption.Port} between the machines";
            }

            if (token.Once) operations.Add(new Delete(token.Key));
            var command = new Command(Guid.NewGuid().ToString("N"), clock.GetUtcNow(), $"{Identity.WordOf(token.Role)} {request.Name}") { Operations = operations };
            if (await store.WriteAsync(command, context.CancellationToken) is not Applied and var refused)
            {
                if (attempt < Tries) continue; // the token was used, or the name taken, a moment ago: the next look says which
                throw RpcErrors.Of(refused);
            }

            HasJoined(Identity.WordOf(token.Role), member.Name, token.Id, context.Peer);
            var reply = new JoinReply { Certificate = certificate, Roots = authority.Record.RootsPem, Notice = notice };
            reply.AwaitsFencing = Succession.Awaited(state, member.Name, member.Follows).Count > 0;
            reply.Servers.AddRange(ServerInfo.All(state).Select(server => server.Api));
            if (reply.Servers.Count == 0) reply.Servers.Add(options.ApiAddress.ToString());
            if (token.Role == Purpose.Server) reply.ClusterKey = authority.KeyText;
            return reply;
        }
    });

    public override Task<JoinReply> Recover(RecoverRequest request, ServerCallContext context) => RpcErrors.Translated(async () =>
    {
        var state = await store.ReadAsync(context.CancellationToken);
        try
        {
            var (member, key) = CertificateRecovery.Verify(state, request, authority.Record.RootsPem, options.CertificateLife, clock.GetUtcNow());
            Identity identity = new(member.Purpose, member.Name, member.Membership);
            var certificate = authority.Sign(request.SigningRequest.ToByteArray(), identity);
            var command = new Command(Guid.NewGuid().ToString("N"), clock.GetUtcNow(), identity.ToString()) { Operations = member.Issued(certificate, key).Put(state) };
            if (await store.WriteAsync(command, context.CancellationToken) is not Applied and var conflict) throw RpcErrors.Of(conflict);
            Recovered(identity, context.Peer);
            return new JoinReply { Certificate = certificate, Roots = authority.Record.RootsPem };
        }
        catch (CryptographicException rejected)
        {
            throw Denied(rejected.Message);
        }
    });

    (TokenRecord Token, long Revision) Checked(ClusterState state, JoinRequest request)
    {
        if (Math.Max(request.TokenId.Length, request.Secret.Length) > LongestPart) throw Denied("malformed join token");
        if (TokenRecord.Of(state, request.TokenId) is not var (token, revision) || !token.Fits(request.Secret))
        {
            // Only for those without a good one: else anybody could keep everybody out.
            if (!failures.MayTry) throw new RpcException(new Status(StatusCode.ResourceExhausted, "too many attempts with invalid tokens; retry in a few seconds"));
            failures.Count();
            Refused(MemberRecord.IsName(request.Name) ? request.Name : "(no name)", request.TokenId.All(char.IsAsciiLetterOrDigit) ? request.TokenId : "(no token)");
            throw Denied("invalid join token: it was used, was revoked, or belongs to another cluster; create one with `orch token create`");
        }

        if (token.Expires <= clock.GetUtcNow()) throw Denied($"the token expired at {token.Expires:yyyy-MM-dd HH:mm:ss} UTC; create one with `orch token create --role {Identity.WordOf(token.Role)}`");
        if (Model.Meta.StoredTimes.IsFuture(token.Created, clock.GetUtcNow())) throw Denied($"the token is dated in the future, at {token.Created:u}; check the servers' clocks, and create another");
        if (Identity.WordOf(token.Role) != request.Role) throw Denied($"the token is for role {Identity.WordOf(token.Role)}, not for {request.Role}; create one with `orch token create --role {request.Role}`");
        return (token, revision);
    }

    (MemberRecord Member, string Notice) Newcomer(ClusterState state, Purpose role, string name)
    {
        if (!MemberRecord.IsName(name)) throw RpcErrors.Invalid($"invalid machine name \"{name}\"; use lower-case letters, digits, - and . (--name)");
        var known = MemberRecord.Of(state, name);
        if (ServerInfo.All(state).FirstOrDefault(server => server.Name == name) is { } server)
            throw Taken($"a server {name} already exists at {server.Raft}; choose another --name, or run `orch cluster remove {name}`");
        var node = state.Find<Node>(Node.KindName, "", name);
        if (known is { Removed: null } && node?.IsReady() == true)
            throw Taken($"a node {name} is running at {node.Status.InternalIp()}; choose another --name, or run `orch delete node {name}`, which locks that machine out and gives up its volumes");
        var member = new MemberRecord(role, name, Identity.NewMembership(clock.GetUtcNow(), known?.Membership, authority.Incarnation), clock.GetUtcNow(), Follows: known is null ? 0 : state.Revision);
        var notice = known is { Removed: null } ? $"the name {name} belonged to a machine that joined at {known.Joined:yyyy-MM-dd HH:mm} UTC and is offline: its certificate is now revoked" : "";
        return (member, notice);
    }

    string Signed(JoinRequest request, MemberRecord member)
    {
        try
        {
            return authority.Sign(request.SigningRequest.ToByteArray(), new Identity(member.Purpose, member.Name, member.Membership));
        }
        catch (CryptographicException broken)
        {
            throw RpcErrors.Invalid($"invalid certificate signing request: {broken.Message}");
        }
    }

    void CheckEncryption(ClusterState state, JoinRequest request, bool exposes)
    {
        if (exposes && !request.CanEncrypt)
            throw new RpcException(new Status(StatusCode.FailedPrecondition,
                "pod traffic would cross the internet, so it has to be encrypted: install wireguard-tools on every machine and use no --cni-conf-dir, or start the servers with --pod-encryption none"));
        var encrypts = exposes || MeshState.Of(state).Mode != EncryptionMode.Unspecified || options.PodEncryption == PodEncryption.WireGuard;
        if (encrypts ? request.CanEncrypt : !request.BehindNat) return;
        throw new RpcException(new Status(StatusCode.FailedPrecondition, encrypts
            ? "this cluster encrypts pod traffic: a node needs orchd 0.3, wireguard-tools and no --cni-conf-dir; so does an ingress, with the servers' release"
            : "--behind-nat needs encrypted pod traffic; start the servers with --pod-encryption wireguard"));
    }

    /// <summary>A server that the others can't reach, or a node whose pods they can't reach, is noticed now and not later.</summary>
    async Task CheckReachedAsync(JoinRequest request, Purpose role, CancellationToken token)
    {
        if (!IPEndPoint.TryParse(request.ReachedAt, out var address)) throw RpcErrors.Invalid($"\"{request.ReachedAt}\" is not an address:port");
        var outcome = await Knock.AtAsync(address, ReachTimeout, token);
        if (role == Purpose.Server ? outcome == SocketError.Success : outcome.IsAnswer()) return; // a firewall that says no is reached; only servers need to be connected to
        throw new RpcException(new Status(StatusCode.FailedPrecondition,
            $"server {options.ServerName} cannot connect to {address}: {(outcome == SocketError.TimedOut ? "timed out" : outcome)}; set --advertise to an address that the others can reach, and open that port in firewalls{(role == Purpose.Agent ? "; behind a home router, use --behind-nat" : "")}"));
    }

    static RpcException Denied(string why) => new(new Status(StatusCode.PermissionDenied, why));

    static RpcException Taken(string why) => new(new Status(StatusCode.AlreadyExists, why));

    [LoggerMessage(EventIds.Joined, LogLevel.Information, "{Role} {Name} has joined with token {Token} from {Peer}")]
    partial void HasJoined(string role, string name, string token, string peer);

    [LoggerMessage(7795, LogLevel.Information, "Replaced the expired or postdated certificate of {Member} at {Peer}")]
    partial void Recovered(Identity member, string peer);

    [LoggerMessage(EventIds.JoinRefused, LogLevel.Warning, "{Name} failed to join: invalid token {Token}")]
    partial void Refused(string name, string token);
}

/// <summary>How often wrong tokens were tried at this server lately: a limit on guessing that costs nobody who has a good one more than seconds.</summary>
sealed class FailedTries(TimeProvider clock)
{
    static readonly TimeSpan Window = TimeSpan.FromSeconds(5);

    const int MostInWindow = 10;

    readonly Lock _access = new();
    readonly Queue<DateTimeOffset> _failures = new();

    public bool MayTry
    {
        get
        {
            lock (_access)
            {
                while (_failures.TryPeek(out var oldest) && clock.GetMonotonicNow() - oldest > Window) _failures.Dequeue();
                return _failures.Count < MostInWindow;
            }
        }
    }

    public void Count()
    {
        lock (_access) _failures.Enqueue(clock.GetMonotonicNow());
    }
}
