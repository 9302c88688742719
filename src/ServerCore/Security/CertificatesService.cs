using System.Security.Cryptography;
using Grpc.Core;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;
using Orchestrator.Model.State;
using Orchestrator.ServerCore.Peering;
using Orchestrator.Store;

namespace Orchestrator.ServerCore.Security;

/// <summary>Certificates for those who have one: the same identity, a new key and time; and the roots, while they change. A user's keeps its expiry unless it is renewable, or a stolen one would never end.</summary>
sealed class CertificatesService(ClusterStore store, ClusterAuthority authority, ControlPlaneOptions options, TimeProvider clock) : Certificates.CertificatesBase
{
    /// <summary>Of a note that lost against another write, before it is looked at again.</summary>
    static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    public override Task<JoinReply> Renew(RenewRequest request, ServerCallContext context) => RpcErrors.Translated(async () =>
    {
        var state = await store.ReadAsync(context.CancellationToken); // a server that lags could sign with a root that is needed no more
        var (identity, expires, _) = CertificateOf(context);
        var isUser = identity.Purpose == Purpose.User;
        if (isUser && request.Extend) (identity, expires) = (Extended(state, identity), clock.GetUtcNow() + options.CertificateLife);
        if (isUser && UserRecord.Find(state, identity.Name) is { Expires: not null } user && (request.Extend || user.Signer != authority.Record.SignerDigest) && !UserRecord.IsRevoked(state, identity))
        {
            var noted = new Command(Guid.NewGuid().ToString("N"), clock.GetUtcNow(), identity.Name) { Operations = [user.Issued([], expires, authority.Record.SignerDigest).Put(state)] };
            if (await store.WriteAsync(noted, context.CancellationToken) is not Applied and var rejected) throw RpcErrors.Of(rejected);
        }

        try
        {
            var reply = new JoinReply { Certificate = authority.Sign(request.SigningRequest.ToByteArray(), identity, isUser ? expires - clock.GetUtcNow() : null), Roots = authority.Record.RootsPem };
            if (identity.Purpose is Purpose.Agent or Purpose.Ingress && MemberRecord.Of(state, identity.Name) is { } member && member.Membership == identity.Membership)
            {
                var issued = new Command(Guid.NewGuid().ToString("N"), clock.GetUtcNow(), identity.ToString()) { Operations = member.Issued(reply.Certificate, CertificateOf(context).Key).Put(state) };
                if (await store.WriteAsync(issued, context.CancellationToken) is not Applied and var conflict) throw RpcErrors.Of(conflict);
            }

            reply.Servers.AddRange(ServerInfo.All(store.Current).Select(server => server.Api));
            return reply;
        }
        catch (CryptographicException broken)
        {
            throw RpcErrors.Invalid($"invalid certificate signing request: {broken.Message}");
        }
    });

    public override Task Follow(FollowRequest request, IServerStreamWriter<AuthorityNews> responseStream, ServerCallContext context) => RpcErrors.Translated(async () =>
    {
        if (CertificateOf(context).Identity is { Purpose: not Purpose.User } machine) await NoteAsync(request, machine, context.CancellationToken);
        while (true)
        {
            var revision = store.Current.Revision;
            var record = authority.Record;
            var (trusts, renewed) = (Rotation.Trusts(record, request.Trusts), Rotation.Renewed(record, request.SignedBy));
            if (!trusts || !renewed)
            {
                await responseStream.WriteAsync(new AuthorityNews { Roots = record.RootsPem, Renew = !renewed }, context.CancellationToken);
                return true;
            }

            await store.ChangeAsync(revision, static change => change.Key == AuthorityRecord.Key, context.CancellationToken);
        }
    });

    /// <summary>Admin gains nothing by it, since it can issue any certificate. A user whom a restored state lacks would live on unlisted.</summary>
    static Identity Extended(ClusterState state, Identity user)
    {
        var refusal = UserRecord.IsRevoked(state, user) ? "has been revoked"
            : user.Name == UserRecord.Admin || (user.IsRenewable && UserRecord.Find(state, user.Name)?.Expires is not null) ? null
            : $"is not renewable; an administrator can issue one with `orch user add {user.Name} --renewable`";
        return refusal is null ? user with { IsRenewable = true } : throw new RpcException(new Status(StatusCode.PermissionDenied, $"the certificate of {user} {refusal}"));
    }

    static ClientCertificate CertificateOf(ServerCallContext context) =>
        ClientCertificate.Of(context.GetHttpContext()) ?? throw new RpcException(new Status(StatusCode.PermissionDenied, "this call needs a client certificate, not a token"));

    /// <summary>Keeps what a member says of itself, if it is another thing than before: the change to a new CA waits for that.</summary>
    async Task NoteAsync(FollowRequest request, Identity caller, CancellationToken token)
    {
        while (true)
        {
            var state = await store.ReadAsync(token);
            if (MemberRecord.Of(state, caller.Name) is not { } member || member.Membership != caller.Membership || (member.Trusts == request.Trusts && member.SignedBy == request.SignedBy)) return;
            var operations = (member with { Trusts = request.Trusts, SignedBy = request.SignedBy }).Put(state);
            if (await store.WriteAsync(new Command(Guid.NewGuid().ToString("N"), clock.GetUtcNow(), caller.ToString()) { Operations = operations }, token) is Applied) return;
            await Task.Delay(Pause, clock, token);
        }
    }
}
