using System.Globalization;
using Grpc.AspNetCore.Server;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Authentication;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.ApiServer.Rest;
using Orchestrator.Contracts.Security;
using Orchestrator.Store;

namespace Orchestrator.ServerCore.Security;

/// <summary>Authenticates, authorizes and audits gRPC calls, before their requests are read.</summary>
sealed class GrpcAuthorization(
    Gate gate,
    RequestAuthentication authentication,
    ClusterStore store,
    FlowControl flow,
    OpenStreams streams
)
{
    const string StatusHeader = "grpc-status";

    /// <param name="ruleFor">By the names of service and method.</param>
    public void Protect(EndpointBuilder endpoint, Func<string, string, GrpcRule?> ruleFor)
    {
        // The other endpoints only respond that a method is unknown.
        if (
            endpoint.RequestDelegate is not { } serve
            || endpoint.Metadata.OfType<GrpcMethodMetadata>().FirstOrDefault()?.Method is not { } method
        )
            return;
        var rule = ruleFor(method.ServiceName.Split('.')[^1], method.Name);
        endpoint.RequestDelegate = http =>
        {
            // The cluster's own traffic is not audited.
            if (
                ClientCertificate.Of(http)?.Identity is not { Purpose: not Purpose.User } machine
                || rule?.Callers.Contains(machine.Purpose) != true
                || gate.IsRemoved(machine)
            )
                return ServeAuditedAsync(http, method, rule, serve);
            http.Items[typeof(Identity)] = machine;
            return serve(http);
        };
    }

    async Task ServeAuditedAsync(HttpContext http, IMethod method, GrpcRule? rule, RequestDelegate serve)
    {
        var audit = authentication.BeginAudit(http);
        try
        {
            if (!http.Request.IsHttps)
                throw Authorization.Unauthorized("TLS is required");
            var caller = rule is { Callers: [] } ? Caller.Anonymous : await AdmitAsync(http, rule, audit);
            var isUnary = method.Type == MethodType.Unary;
            await using var revocation = isUnary ? default : caller.Revoked.Register(http.Abort);
            using var tracked = isUnary ? null : streams.Track(caller, http.Abort);
            await (isUnary ? flow.QueueAsync(http, caller, ServeUnlessRevokedAsync) : serve(http));

            Task ServeUnlessRevokedAsync() =>
                caller.Revoked.IsCancellationRequested
                    ? throw Authorization.Unauthorized("the credential has been revoked")
                    : serve(http);
        }
        catch (Exception failure)
            when (!http.Response.HasStarted
                && (failure as RpcException ?? RpcErrors.Translation(failure)) is { } rejection
            )
        {
            // A trailers-only response: https://github.com/grpc/grpc/blob/master/doc/PROTOCOL-HTTP2.md
            http.Response.ContentType = "application/grpc";
            http.Response.Headers[StatusHeader] = ((int)rejection.StatusCode).ToString(CultureInfo.InvariantCulture);
            http.Response.Headers["grpc-message"] = Uri.EscapeDataString(rejection.Status.Detail);
        }
        finally
        {
            audit?.Write(HttpCodeOf(http));
        }
    }

    async Task<Caller> AdmitAsync(HttpContext http, GrpcRule? rule, AuditEvent? audit)
    {
        if (ClientCertificate.Of(http)?.Identity is { Purpose: not Purpose.User } machine)
        {
            audit?.User = Caller.From(machine);
            var remedy =
                machine.Purpose == Purpose.Server
                    ? "run `orchd reset --keep-volumes` on it and join with a new token"
                    : "start it once with --join and a new --token";
            throw Denied(
                gate.IsRemoved(machine)
                    ? $"{machine} was removed from the cluster; to rejoin, {remedy}"
                    : $"{machine} is not authorized to call this method"
            );
        }

        var caller = await authentication.AuthenticateAsync(http, audit);
        if (caller.IsAnonymous)
            throw Authorization.Unauthorized(
                "authentication is required; on a server, root finds credentials in admin.json in the data directory (set ORCH_CONFIG to it)"
            );
        if (rule?.Callers.Contains(Purpose.User) != true)
            throw Denied($"user {caller.Name} is not authorized to call this method");
        if (rule.Needs is { } access)
            Authorization.Require(store.Current, caller, access);
        http.Items[typeof(Caller)] = caller;
        http.Items[typeof(Identity)] = new Identity(Purpose.User, caller.Author, "");
        return caller;
    }

    static RpcException Denied(string why) => new(new Status(StatusCode.PermissionDenied, why));

    static int HttpCodeOf(HttpContext http)
    {
        var text = http.Response.Headers[StatusHeader].FirstOrDefault()
            ?? http.Features.Get<IHttpResponseTrailersFeature>()?.Trailers[StatusHeader];
        return (Enum.TryParse<StatusCode>(text, out var status) ? status : StatusCode.Cancelled) switch
        {
            StatusCode.OK => 200,
            StatusCode.InvalidArgument or StatusCode.FailedPrecondition or StatusCode.OutOfRange => 400,
            StatusCode.Unauthenticated => 401,
            StatusCode.PermissionDenied => 403,
            StatusCode.NotFound => 404,
            StatusCode.AlreadyExists or StatusCode.Aborted => 409,
            StatusCode.ResourceExhausted => 429,
            StatusCode.Cancelled => 499,
            StatusCode.Unavailable => 503,
            _ => 500,
        };
    }
}

static class GrpcCallers
{
    /// <summary>The calling machine, or a user's name. A user may have no certificate, so this is never signed.</summary>
    public static Identity Caller(this ServerCallContext call) =>
        (Identity)call.GetHttpContext().Items[typeof(Identity)]!; // GrpcAuthorization has put it there
}
