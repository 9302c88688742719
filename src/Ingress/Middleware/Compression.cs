using Microsoft.AspNetCore.ResponseCompression;

namespace Orchestrator.Ingress.Middleware;

/// <summary>Which responses are compressed, on routes that ask for it.</summary>
static class Compression
{
    public static void Configure(ResponseCompressionOptions options)
    {
        options.EnableForHttps = true;
        options.MimeTypes =
        [
            .. ResponseCompressionDefaults.MimeTypes,
            "application/atom+xml",
            "application/ld+json",
            "application/manifest+json",
            "application/problem+json",
            "application/rss+xml",
            "application/xhtml+xml",
            "image/svg+xml",
            "text/csv",
            "text/markdown",
        ];
    }
}
