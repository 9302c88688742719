using Microsoft.AspNetCore.Http;
using Orchestrator.ApiServer.Access;
using Orchestrator.Contracts.Security;
using Orchestrator.Store;

namespace Orchestrator.ServerCore.Security;

/// <summary>Checks a connection's certificate for each request, because the connection may outlive it.</summary>
sealed class CertificateAuthenticator(Gate gate, ClusterStore store, TimeProvider clock) : IAuthenticator
{
    public Caller? Authenticate(HttpContext request)
    {
        if (ClientCertificate.Of(request) is not var (identity, expires, revoked))
            return null;
        if (identity.Purpose == Purpose.User && UserRecord.LostHome(store.Current, identity.Name) is { } home)
            throw Authorization.Unauthorized($"{identity} was made for namespace {home}, which has been deleted");
        if (
            identity.Purpose == Purpose.User
            && UserSuspension.Covers(store.Current, identity.Name, identity.Membership)
        )
            throw Authorization.Unauthorized(UserSuspension.Reason(identity.Name));
        if (identity.Purpose == Purpose.User ? UserRecord.IsRevoked(store.Current, identity) : gate.IsRemoved(identity))
            throw Authorization.Unauthorized($"the certificate of {identity} has been revoked");
        return expires < clock.GetUtcNow()
            ? throw Authorization.Unauthorized($"the certificate of {identity} has expired")
            : Caller.From(identity) with
            {
                Revoked = revoked,
                Held = new(_ => clock.GetUtcNow() <= expires),
            };
    }
}
