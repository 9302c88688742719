using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiServer.Rest;

namespace Orchestrator.ApiServer.Streams;

/// <summary>Translates a client's request for the pod, and the pod's response headers for the client.</summary>
static class ProxyMessages
{
    /// <summary>How a browser passes a bearer token in a WebSocket handshake.</summary>
    const string TokenProtocolPrefix = "base64url.bearer.authorization.k8s.io.";

    /// <summary>RFC 9110, 7.6.1.</summary>
    static readonly string[] HopByHop =
    [
        "Connection",
        "Keep-Alive",
        "Proxy-Authenticate",
        "Proxy-Authorization",
        "Proxy-Connection",
        "TE",
        "Trailer",
        "Transfer-Encoding",
        "Upgrade",
    ];

    /// <summary>Credentials, headers that this server has handled, and those that it sets itself.</summary>
    static readonly string[] NotForwarded =
    [
        "Authorization",
        "Expect",
        "Sec-WebSocket-Protocol",
        "X-Forwarded-Host",
        "X-Forwarded-Proto",
        "X-Forwarded-Uri",
    ];

    /// <param name="url">Escaped, and without the query.</param>
    public static HttpRequestMessage RequestFor(HttpContext http, string url)
    {
        var given = http.Request;
        var message = new HttpRequestMessage(
            HttpMethod.Parse(given.Method),
            new Uri(
                $"{url}{given.QueryString}",
                new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true }
            )
        );
        if (http.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody == true)
            message.Content = new RequestBody(given.Body);

        string[] dropped = [.. HopByHop, .. NotForwarded, .. given.Headers.GetCommaSeparatedValues("Connection")];
        foreach (var (name, values) in given.Headers)
        {
            if (!dropped.Contains(name, StringComparer.OrdinalIgnoreCase))
                Add(name, values);
        }

        var protocols = given
            .Headers.GetCommaSeparatedValues("Sec-WebSocket-Protocol")
            .Where(each => !each.StartsWith(TokenProtocolPrefix, StringComparison.Ordinal));
        Add("Sec-WebSocket-Protocol", [.. protocols]);
        Add("X-Forwarded-For", [$"{http.Connection.RemoteIpAddress}"]);
        Add("X-Forwarded-Host", [given.Host.ToUriComponent()]);
        Add("X-Forwarded-Proto", [given.Scheme]);
        Add("X-Forwarded-Uri", [given.Path.ToUriComponent()]);
        if (http.IsUpgrade())
        {
            Add("Connection", ["Upgrade"]);
            Add("Upgrade", given.Headers.Upgrade);
        }

        return message;

        void Add(string name, IReadOnlyList<string?> values)
        {
            if (values.Count > 0 && !message.Headers.TryAddWithoutValidation(name, values))
                message.Content?.Headers.TryAddWithoutValidation(name, values);
        }
    }

    /// <exception cref="ApiException">The pod's response can't be passed on.</exception>
    public static void CopyHeaders(HttpResponseMessage response, HttpContext http, Func<string, string>? relocate)
    {
        var headers = http.Response.Headers;
        List<string> dropped = [.. HopByHop, .. response.Headers.Connection];
        if (response.StatusCode == HttpStatusCode.SwitchingProtocols)
            dropped.RemoveAll(name => name.Equals("Upgrade", StringComparison.OrdinalIgnoreCase));
        if (response.Headers.TransferEncodingChunked == true || (int)response.StatusCode is < 200 or 204 or 205)
            dropped.Add("Content-Length");
        headers.XContentTypeOptions = default;
        try
        {
            foreach (var (name, values) in response.Headers.NonValidated.Concat(response.Content.Headers.NonValidated))
            {
                if (!dropped.Contains(name, StringComparer.OrdinalIgnoreCase))
                    headers[name] = values.ToArray();
            }

            if (relocate is not null && headers.Location is [{ } location])
                headers.Location = relocate(location);
        }
        catch (InvalidOperationException invalid)
        {
            headers.Clear();
            throw ApiException.Unavailable($"the pod's response has an invalid header: {invalid.Message}");
        }
    }

    /// <summary>A redirect or link within the pod's site has to keep the proxy's prefix.</summary>
    public static string ThroughProxy(string location, RestRequest request)
    {
        var path = location;
        foreach (var scheme in (string[])["http:", "https:", ""])
        {
            var origin = $"{scheme}//{request.Http.Request.Host.ToUriComponent()}";
            if (location.StartsWith($"{origin}/", StringComparison.OrdinalIgnoreCase))
                path = location[origin.Length..];
        }

        var prefix = new PathString(
            $"/api/v1/namespaces/{request.Namespace}/{request.Kind.Plural}/{request.Name}/proxy"
        ).ToUriComponent();
        return path is not (['/'] or ['/', not '/', ..]) ? location
            : path.StartsWith($"{prefix}/", StringComparison.Ordinal) ? path
            : prefix + path;
    }

    /// <summary>Unlike StreamContent it flushes each piece, so a slow upload reaches the pod as it comes.</summary>
    sealed class RequestBody(Stream body) : HttpContent
    {
        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
            SerializeToStreamAsync(stream, context, CancellationToken.None);

        protected override async Task SerializeToStreamAsync(
            Stream stream,
            TransportContext? context,
            CancellationToken cancellationToken
        )
        {
            var buffer = new byte[ClientStream.PieceBytes];
            for (int count; (count = await body.ReadAsync(buffer, cancellationToken)) > 0; )
            {
                await stream.WriteAsync(buffer.AsMemory(0, count), cancellationToken);
                await stream.FlushAsync(cancellationToken);
            }
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
