using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Orchestrator.Ingress.Listeners;

/// <summary>
/// An answer that breaks off is reset with a code of HTTP/2 by all who forward, and not by all with the same one; in HTTP/3 it is an internal error. Source: RFC 9114, section 8.1.
/// </summary>
sealed class Http3Resets(IHttpResetFeature stream) : IHttpResetFeature
{
    const int InternalError = 0x102;

    /// <summary>For requests.</summary>
    public static RequestDelegate Use(RequestDelegate next) => context =>
    {
        if (HttpProtocol.IsHttp3(context.Request.Protocol) && context.Features.Get<IHttpResetFeature>() is { } stream) context.Features.Set<IHttpResetFeature>(new Http3Resets(stream));
        return next(context);
    };

    public void Reset(int errorCode) => stream.Reset(InternalError);
}
