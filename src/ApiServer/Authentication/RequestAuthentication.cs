using System.Buffers.Text;
using System.Text;
using Microsoft.AspNetCore.Http;
using Orchestrator.ApiServer.Access;
using Orchestrator.Store;

namespace Orchestrator.ApiServer.Authentication;

/// <summary>Finds the caller of a REST or gRPC request: by certificate, else by bearer token, else anonymous.</summary>
public sealed class RequestAuthentication(
    ClusterStore store,
    IAuthenticator certificates,
    ServiceAccountTokens accounts,
    TimeProvider clock,
    OidcTokens? oidc = null,
    AuditSink? sink = null
)
{
    /// <summary>Room for a token with a thousand groups.</summary>
    public const int MaxHeaderBytes = 128 << 10;

    /// <summary>Browsers can't set headers on a WebSocket, so they send the token as a subprotocol.</summary>
    const string TokenProtocol = "base64url.bearer.authorization.k8s.io.";

    /// <summary>Null if there is no audit log.</summary>
    public AuditEvent? BeginAudit(HttpContext http)
    {
        if (sink is null)
            return null;
        var audit = new AuditEvent(http, sink, clock);
        http.Response.Headers["Audit-Id"] = audit.Id;
        return audit;
    }

    /// <exception cref="ApiMachinery.Errors.ApiException">The credential is invalid, or impersonation is not allowed.</exception>
    public async ValueTask<Caller> AuthenticateAsync(HttpContext http, AuditEvent? audit)
    {
        var caller = certificates.Authenticate(http)
            ?? (
                TokenOf(http.Request.Headers) is { } token
                    ? (await VerifyAsync(token, [], http.RequestAborted)).User
                    : Caller.Anonymous
            );
        if (caller.Held is null)
            caller = caller with { Held = new(null) };
        if (audit is not null)
            audit.User = caller = caller with { Audit = audit };
        var other = Impersonation.Requested(store.Current, caller, http.Request.Headers);
        audit?.ImpersonatedUser = other;
        return other ?? caller;
    }

    /// <param name="audiences">Empty for this API's.</param>
    /// <returns>The user, and those of the audiences that the token is for.</returns>
    /// <exception cref="ApiMachinery.Errors.ApiException">401.</exception>
    public async Task<(Caller User, string[] Audiences)> VerifyAsync(
        string text,
        string[] audiences,
        CancellationToken cancel
    )
    {
        audiences = [.. audiences.DefaultIfEmpty(ServiceAccountTokens.Issuer)];
        return Jwt.Read(text) switch
        {
            { Issuer: ServiceAccountTokens.Issuer } token => (
                await accounts.VerifyAsync(token, audiences, cancel),
                [.. audiences.Intersect(token.Audiences)]
            ),
            { } token
                when oidc is not null
                    && oidc.IsIssuer(token.Issuer)
                    && audiences.Contains(ServiceAccountTokens.Issuer) => (
                UnlessSuspended(await oidc.VerifyAsync(token, cancel)),
                [ServiceAccountTokens.Issuer]
            ),
            _ => throw Authorization.Unauthorized("invalid bearer token"),
        };
    }

    Caller UnlessSuspended(Caller user) =>
        UserSuspension.Covers(store.Current, user.Name)
            ? throw Authorization.Unauthorized(UserSuspension.Reason(user.Name))
            : user;

    static string? TokenOf(IHeaderDictionary headers)
    {
        if (
            headers.Authorization.ToString().Split(' ', 2, StringSplitOptions.TrimEntries) is [var scheme, var token]
            && scheme.Equals("Bearer", StringComparison.OrdinalIgnoreCase)
        )
            return token;
        var encoded = headers
            .GetCommaSeparatedValues("Sec-WebSocket-Protocol")
            .FirstOrDefault(each => each.StartsWith(TokenProtocol, StringComparison.Ordinal))
            ?[TokenProtocol.Length..];
        return encoded is not null && Base64Url.IsValid(encoded)
            ? Encoding.UTF8.GetString(Base64Url.DecodeFromChars(encoded))
            : encoded;
    }
}
