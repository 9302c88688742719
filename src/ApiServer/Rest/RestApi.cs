using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Authentication;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.ApiServer.Prometheus;

namespace Orchestrator.ApiServer.Rest;

/// <summary>The Kubernetes API: authenticates a request, admits it to the server, and hands it to the first handler that takes it.</summary>
sealed partial class RestApi(
    RequestPipeline pipeline,
    RequestAuthentication authentication,
    IEnumerable<IApiProxy> proxies,
    IEnumerable<IRestHandler> handlers,
    NonResourceEndpoints nonResource,
    ServedResources resources,
    FlowControl flow,
    OpenStreams streams,
    RequestMetrics metrics,
    IHostApplicationLifetime lifetime,
    ILogger<RestApi> log
)
{
    public async Task ServeAsync(HttpContext http)
    {
        http.Response.Headers.CacheControl = "no-cache, private";
        http.Response.Headers.XContentTypeOptions = "nosniff";
        var audit = authentication.BeginAudit(http);
        try
        {
            var caller = await authentication.AuthenticateAsync(http, audit);
            await using var revocation = caller.Revoked.Register(http.Abort);
            await DispatchAsync(http, caller);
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
        finally
        {
            audit?.Write(http.Response.StatusCode);
        }
    }

    async Task DispatchAsync(HttpContext http, Caller caller)
    {
        var path = http.Request.Path.Value is { Length: > 1 } given ? given.TrimEnd('/') : "/";
        var resource = ResourcePath.Parse(http.Request);
        var access = resource?.Access ?? RequestAttributes.ForPath(http.Request.Method.ToLowerInvariant(), path);
        pipeline.Authorize(caller, access); // first, so that a 404 tells nothing to a caller without rights
        var registry = await resources.ForPathAsync(path, http.RequestAborted);
        if (proxies.FirstOrDefault(each => each.Handles(path)) is { } proxy)
        {
            using var proxied = BeginLongRunning(http, caller);
            using var relayed = streams.Track(caller, http.Abort);
            await proxy.ServeAsync(http, caller, access);
            return;
        }

        if (resource is null)
        {
            await flow.RunAsync(http, caller, () => nonResource.ServeAsync(http, path, registry));
            return;
        }

        var request = RequestPaths.Resolve(http, caller, registry, resource);
        var handler = handlers.FirstOrDefault(each => each.Handles(request)) ?? throw RequestPaths.NoSuchPath();
        metrics.Retain(registry);
        metrics.Track(http, RequestKind.Of(http.Request, request.Kind, access, handler.IsLongRunning));
        if (!handler.IsLongRunning)
        {
            await flow.RunAsync(http, caller, () => handler.HandleAsync(request with { Token = http.RequestAborted }));
            return;
        }

        using var slot = BeginLongRunning(http, caller);
        using var tracked = streams.Track(caller, http.Abort);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(
            http.RequestAborted,
            lifetime.ApplicationStopping
        );
        await handler.HandleAsync(request with { Token = ended.Token });
    }

    IDisposable BeginLongRunning(HttpContext http, Caller caller)
    {
        http.Response.OnStarting(() =>
        {
            caller.Audit?.Write(http.Response.StatusCode, isComplete: false);
            return Task.CompletedTask;
        });
        return pipeline.Watches.Take(caller.Name);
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
