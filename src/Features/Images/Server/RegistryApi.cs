using System.Buffers.Text;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Authentication;
using Orchestrator.Contracts.Security;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Security;
using Orchestrator.Store;

namespace Orchestrator.Registry;

/// <summary>The OCI distribution API at /v2/: authenticates, authorizes and audits a request, and routes it.</summary>
sealed partial class RegistryApi(
    ClusterStore store,
    RequestAuthentication authentication,
    RegistryTokens tokens,
    ClusterRegistry registry,
    BlobEndpoints blobs,
    UploadEndpoints uploads,
    ManifestEndpoints manifests,
    ListEndpoints lists,
    ILogger<RegistryApi> log
)
{
    // Clients print the message, often undecoded.
    static readonly JsonSerializerOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    enum Right
    {
        Login,
        List,
        Pull,
        Push,
        Delete,
        Replicate,
    }

    public static bool Handles(HttpRequest request) =>
        request.IsHttps && request.Path.StartsWithSegments("/v2", StringComparison.Ordinal);

    public async Task ServeAsync(HttpContext http)
    {
        http.Response.Headers["Docker-Distribution-API-Version"] = "registry/2.0";
        http.Response.Headers.XContentTypeOptions = "nosniff";
        var machine = ClientCertificate.Of(http)?.Identity is { Purpose: not Purpose.User } identity ? identity : null;
        var audit = authentication.BeginAudit(http);
        var isAudited = true;
        try
        {
            var caller = await AuthenticateAsync(http, audit);
            await using var revocation = caller.Revoked.Register(http.Abort);
            var route = RegistryRoute.Parse(http.Request.Path.Value ?? "");
            var (right, serve) = Handler(route.Endpoint, http.Request.Method);
            if (machine is not null && Allows(machine.Purpose, route.Endpoint, right))
            {
                isAudited = false; // like the rest of the cluster's own traffic
                if (right == Right.Pull)
                    route = route with
                    {
                        Repository = new RegistryIndex(store.Current).RepositoryFor(route.Repository),
                    };
            }
            else
            {
                Authorize(caller, right, route.Repository);
            }

            if (http.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } limit)
                limit.MaxRequestBodySize = null; // each endpoint has its own
            await serve(new(http, caller, route) { IsMachine = machine is not null });
        }
        catch (Exception) when (http.RequestAborted.IsCancellationRequested)
        {
            // The client is gone, so there is nobody to tell.
        }
        catch (Exception failure)
        {
            await FailAsync(http, Translate(http, failure));
        }
        finally
        {
            if (isAudited)
                audit?.Write(http.Response.StatusCode);
        }
    }

    (Right, Func<RegistryRequest, Task>) Handler(RegistryEndpoint endpoint, string method) =>
        (endpoint, method) switch
        {
            (RegistryEndpoint.Version, "GET" or "HEAD") => (Right.Login, VersionAsync),
            (RegistryEndpoint.Catalog, "GET" or "HEAD") => (Right.List, lists.CatalogAsync),
            (RegistryEndpoint.Tags, "GET" or "HEAD") => (Right.Pull, lists.TagsAsync),
            (RegistryEndpoint.Referrers, "GET" or "HEAD") => (Right.Pull, lists.ReferrersAsync),
            (RegistryEndpoint.Manifest, "GET" or "HEAD") => (Right.Pull, manifests.GetAsync),
            (RegistryEndpoint.Manifest, "PUT") => (Right.Push, manifests.PutAsync),
            (RegistryEndpoint.Manifest, "DELETE") => (Right.Delete, manifests.DeleteAsync),
            (RegistryEndpoint.Blob, "GET" or "HEAD") => (Right.Pull, blobs.GetAsync),
            (RegistryEndpoint.Blob, "DELETE") => (Right.Delete, blobs.DeleteAsync),
            (RegistryEndpoint.Uploads, "POST") => (Right.Push, uploads.StartAsync),
            (RegistryEndpoint.Upload, "GET" or "HEAD" or "PATCH" or "PUT" or "DELETE") => (
                Right.Push,
                uploads.ContinueAsync
            ),
            (RegistryEndpoint.Replica, "GET" or "HEAD") => (Right.Replicate, blobs.GetReplicaAsync),
            (RegistryEndpoint.Replica, "POST") => (Right.Replicate, blobs.AddReplicaAsync),
            _ => throw new RegistryException(405, "UNSUPPORTED", "this endpoint does not support the method"),
        };

    static Task VersionAsync(RegistryRequest request) => request.WriteAsync("application/json", "{}"u8.ToArray());

    // Nodes only pull. Servers also copy blobs, and relay an upload that they have authorized to the server that has it.
    static bool Allows(Purpose machine, RegistryEndpoint endpoint, Right right) =>
        (machine, endpoint, right)
            is
                (
                    Purpose.Agent
                        or Purpose.Server,
                    RegistryEndpoint.Version
                        or RegistryEndpoint.Manifest
                        or RegistryEndpoint.Blob,
                    Right.Login
                        or Right.Pull
                )
                or
                (Purpose.Server, RegistryEndpoint.Replica or RegistryEndpoint.Upload, _);

    void Authorize(Caller caller, Right right, string repository)
    {
        switch (right)
        {
            case Right.Login:
                break;
            case Right.Replicate:
                throw new RegistryException(403, "DENIED", "only the cluster's servers may copy blobs");
            case Right.Push:
                registry.RequirePush(caller, repository);
                break;
            case Right.List:
                RegistryAccess.RequireList(store.Current, caller);
                break;
            case Right.Pull:
                RegistryAccess.RequirePull(store.Current, caller, repository);
                break;
            default:
                Authorization.Require(store.Current, caller, RegistryAccess.Delete(repository));
                break;
        }
    }

    /// <summary>By certificate, or by a token as bearer or as the password of any user name.</summary>
    async Task<Caller> AuthenticateAsync(HttpContext http, AuditEvent? audit)
    {
        Caller caller;
        if (ClientCertificate.Of(http) is null && TokenOf(http.Request.Headers.Authorization.ToString()) is { } text)
        {
            caller =
                Jwt.Read(text) is not { } token ? throw Unauthorized("the password is not a token")
                : token.Issuer == RegistryTokens.Issuer ? await tokens.VerifyAsync(token)
                : (await authentication.VerifyAsync(text, [], http.RequestAborted)).User;
            audit?.User = caller = caller with { Audit = audit };
        }
        else
        {
            caller = await authentication.AuthenticateAsync(http, audit);
        }

        return caller.IsAnonymous ? throw Unauthorized("authentication is required") : caller;

        static ApiException Unauthorized(string why) =>
            Authorization.Unauthorized($"{why}; log in with any user name and the output of `orch image token`");
    }

    static string? TokenOf(string header) =>
        header.Split(' ', 2, StringSplitOptions.TrimEntries) is not [var scheme, var value] ? null
        : scheme.Equals("Bearer", StringComparison.OrdinalIgnoreCase) ? value
        : scheme.Equals("Basic", StringComparison.OrdinalIgnoreCase) && Base64.IsValid(value)
            // A service account's name has colons.
            ? Encoding.UTF8.GetString(Convert.FromBase64String(value)).Split(':')[^1].Trim()
        : null;

    ApiException Translate(HttpContext http, Exception failure)
    {
        switch (failure)
        {
            case RegistryException known:
                return known;
            case ApiException { Code: 401 or 403 } denied:
                return new(denied.Code, denied.Code == 401 ? "UNAUTHORIZED" : "DENIED", denied.Message);
            case ApiException invalid:
                return new(invalid.Code, "UNSUPPORTED", invalid.Message);
            case BadHttpRequestException broken:
                return new(400, "SIZE_INVALID", broken.Message);
            case DiskFullException full:
                return new(507, "DENIED", full.Message);
            case StoreUnavailableException or OperationCanceledException:
                return RegistryException.Retry(failure.Message);
            default:
                RequestFailed(failure, http.Request.Method, http.Request.Path);
                return new(500, "UNKNOWN", "internal error; see the server's log");
        }
    }

    static async Task FailAsync(HttpContext http, ApiException failure)
    {
        var response = http.Response;
        if (response.HasStarted)
        {
            http.Abort(); // a body that just ended would pass for a whole one
            return;
        }

        response.StatusCode = failure.Code;
        if (failure.Code == StatusCodes.Status401Unauthorized)
            response.Headers.WWWAuthenticate = "Basic realm=\"orchestrator\"";
        if (failure.RetryAfterSeconds is { } seconds)
            response.Headers.RetryAfter = $"{seconds}";
        JsonObject error = new() { ["code"] = failure.Reason, ["message"] = failure.Message };
        var body = Encoding.UTF8.GetBytes(new JsonObject { ["errors"] = new JsonArray(error) }.ToJsonString(Readable));
        response.ContentType = "application/json";
        response.ContentLength = body.Length;
        if (!HttpMethods.IsHead(http.Request.Method))
            await response.Body.WriteAsync(body);
    }

    [LoggerMessage(EventIds.RegistryRequestFailed, LogLevel.Error, "{Method} {Path} failed")]
    partial void RequestFailed(Exception failure, string method, PathString path);
}
