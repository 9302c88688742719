using System.Security.Cryptography;
using Grpc.Core;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Admission;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.ApiServer.Rbac;
using Orchestrator.Contracts;
using Orchestrator.Model.State;
using Orchestrator.ServerCore.Peering;

namespace Orchestrator.ServerCore.Security;

/// <summary>Users with certificates.</summary>
sealed partial class AccessService
{
    public override Task<JoinReply> AddUser(AddUserRequest request, ServerCallContext context) =>
        RpcErrors.Translated(async () =>
        {
            if (UserRecord.Problem(request.Name, request.Groups) is { } problem)
                throw RpcErrors.Invalid(problem);
            if (request.TtlSeconds < 0 || request.TtlSeconds > LongestLife.TotalSeconds)
                throw RpcErrors.Invalid($"a user's certificate is valid for at most {LongestLife.TotalDays} days");
            if (request.Renewable && request.TtlSeconds != 0)
                throw RpcErrors.Invalid("a certificate is either --renewable or ends after its --ttl, not both");
            var life = request.TtlSeconds == 0 ? options.CertificateLife : TimeSpan.FromSeconds(request.TtlSeconds);

            var reply = new JoinReply { Servers = { ServerInfo.All(store.Current).Select(server => server.Api) } };
            string? warning = null;
            await WriteUserAsync(context, draft =>
            {
                var grant = UserGrant.Decide(draft.State, request, draft.Now);
                foreach (var operation in grant.Operations)
                    draft.Add(operation);
                (var user, warning) = (grant.User, grant.Warning);
                try
                {
                    reply.Certificate = authority.Sign(
                        request.SigningRequest.ToByteArray(),
                        user.IdentityWith(request.Groups) with
                        {
                            IsRenewable = request.Renewable,
                        },
                        life
                    );
                }
                catch (CryptographicException broken)
                {
                    throw RpcErrors.Invalid($"invalid certificate signing request: {broken.Message}");
                }

                reply.Roots = authority.Record.RootsPem;
                return user.Issued(request.Groups, draft.Now + life, authority.Record.SignerDigest);
            });
            if (warning is not null)
                context.ResponseTrailers.Add(ResponseWarnings.Trailer, warning);
            return reply;
        });

    public override Task<ListUsersReply> ListUsers(ListUsersRequest request, ServerCallContext context) =>
        RpcErrors.Translated(async () =>
        {
            var state = await store.ReadAsync(context.CancellationToken);
            return new ListUsersReply { Users = { UserRecord.All(state).Select(user => Summary(state, user)) } };
        });

    public override Task<RevokeUserReply> RevokeUser(RevokeUserRequest request, ServerCallContext context) =>
        RpcErrors.Translated(async () =>
        {
            var reply = new RevokeUserReply();
            await WriteUserAsync(context, draft =>
            {
                // A restored state lacks the users and generations that came after its backup.
                var isRestored = authority.Incarnation.Length > 0;
                var user = (
                    isRestored
                        ? UserRecord.FindOrNew(draft.State, request.Name)
                        : UserRecord.Find(draft.State, request.Name)
                )
                    ?? throw new RpcException(
                        new Status(
                            StatusCode.NotFound,
                            $"user \"{request.Name}\" has no certificate; see `orch user ls`. An OIDC user or a service account loses access with its role bindings"
                        )
                    );
                var bindings = UserBindings.Naming(draft.State, user.Name, []).ToLookup(each => each.IsOurs);
                foreach (var ours in bindings[true])
                    draft.Add(new Delete(ours.Binding));
                reply = new() { RemainingRoles = { bindings[false].Select(each => each.Role) } };
                return (isRestored ? user with { Generation = draft.State.Revision } : user).Revoked();
            });
            return reply;
        });

    Task<WriteOutcome> WriteUserAsync(ServerCallContext context, Func<Draft, UserRecord> decide) =>
        pipeline.WriteAsync(new WriteRequest(context.User(), Origin.Orch, draft =>
            {
                var user = decide(draft);
                draft.Caller.Audit?.Annotate("orchestrator/user", user.Name);
                draft.Steps.Add(new WriteStep(draft.Steps.Count, null) { Before = [user.Put(draft.State)] });
            }), context.CancellationToken);

    UserSummary Summary(ClusterState state, UserRecord user)
    {
        var isAdmin = user.Name == UserRecord.Admin;
        var groups = isAdmin ? [Caller.Administrators] : user.Groups;
        return new()
        {
            Name = user.Name,
            Status =
                isAdmin ? "Active"
                : !authority.Record.Roots.Any(root => root.Digest == user.Signer) ? "Revoked"
                : UserRecord.LostHome(state, user.Name) is not null ? "Revoked"
                : user.Expires < clock.GetUtcNow() ? "Expired"
                : user.IsSuspended(state) ? "Suspended"
                : "Active",
            Groups = { groups },
            Roles = { UserBindings.Naming(state, user.Name, groups).Select(each => each.Role).Distinct() },
            ExpiresUnixSeconds = user.Expires?.ToUnixTimeSeconds() ?? 0,
        };
    }
}
