using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Pipeline;

namespace Orchestrator.ApiServer.Rest;

/// <summary>The Kubernetes API: authenticates a request, admits it to the server, and hands it to the first handler that takes it.</summary>
sealed partial class RestApi(
    RequestPipeline pipeline,
    IAuthenticator authenticator,
    IEnumerable<IRestHandler> handlers,
    NonResourceEndpoints nonResource,
    FlowControl flow,
    IHostApplicationLifetime lifetime,
    ILogger<RestApi> log
)
{
    public async Task ServeAsync(HttpContext http)
    {
        http.Response.Headers.CacheControl = "no-cache, private";
        http.Response.Headers.XContentTypeOptions = "nosniff";
        try
        {
            await DispatchAsync(
                http,
                authenticator.Authenticate(http) is { } identity ? Caller.From(identity) : Caller.Anonymous
            );
        }
        catch (Exception) when (http.RequestAborted.IsCancellationRequested)
        {
            // The client is gone, so there is nobody to tell.
        }
        catch (OperationCanceledException) when (lifetime.ApplicationStopping.IsCancellationRequested)
        {
            await FailAsync(
                http,
                new ApiException(503, "ServiceUnavailable", "the server is shutting down") { RetryAfterSeconds = 1 }
            );
        }
        catch (Exception failure)
        {
            var known = RestErrors.Translate(failure, pipeline.Registry);
            if (known is null)
                RequestFailed(failure, http.Request.Method, http.Request.Path);
            await FailAsync(
                http,
                known ?? new ApiException(500, "InternalError", "Internal error occurred; see the server's log")
            );
        }
    }

    async Task DispatchAsync(HttpContext http, Caller caller)
    {
        // Ignoring it would run the request with more rights than the client asked for.
        if (http.Request.Headers.Keys.Any(name => name.StartsWith("Impersonate-", StringComparison.OrdinalIgnoreCase)))
            throw new ApiException(403, "Forbidden", "impersonation is not supported");

        var path = http.Request.Path.Value is { Length: > 1 } given ? given.TrimEnd('/') : "/";
        if (caller == Caller.Anonymous || RequestPaths.Parse(http, caller, pipeline.Registry) is not { } request)
        {
            pipeline.Authorize(caller, RequestAttributes.ForPath(http.Request.Method.ToLowerInvariant(), path));
            await flow.RunAsync(http, caller, () => nonResource.ServeAsync(http, path, pipeline.Registry));
            return;
        }

        pipeline.Authorize(caller, request.Access);
        var handler = handlers.FirstOrDefault(each => each.Handles(request)) ?? throw RequestPaths.NoSuchPath();
        if (!handler.IsLongRunning)
        {
            await flow.RunAsync(http, caller, () => handler.HandleAsync(request with { Token = http.RequestAborted }));
            return;
        }

        using var slot = pipeline.Watches.Take();
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(
            http.RequestAborted,
            lifetime.ApplicationStopping
        );
        await handler.HandleAsync(request with { Token = ended.Token });
    }

    static Task FailAsync(HttpContext http, ApiException failure)
    {
        if (!http.Response.HasStarted && http.Response.BodyWriter.UnflushedBytes == 0)
            return http.Response.WriteStatusAsync(failure);
        http.Abort(); // a body that just ended would pass for a whole one
        return Task.CompletedTask;
    }

    [LoggerMessage(2010, LogLevel.Error, "{Method} {Path} failed")]
    partial void RequestFailed(Exception failure, string method, PathString path);
}
