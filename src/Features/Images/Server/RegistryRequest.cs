using System.Globalization;
using Microsoft.AspNetCore.Http;
using Orchestrator.ApiServer.Access;
using Orchestrator.Oci;

namespace Orchestrator.Registry;

/// <summary>An authorized request below /v2/.</summary>
sealed record RegistryRequest(HttpContext Http, Caller Caller, RegistryRoute Route)
{
    const string DigestHeader = "Docker-Content-Digest";

    /// <summary>Whether a node or another server asks.</summary>
    public bool IsMachine { get; init; }

    public string Repository => Route.Repository;

    public HttpResponse Response => Http.Response;

    public CancellationToken Token => Http.RequestAborted;

    public bool IsHead => HttpMethods.IsHead(Http.Request.Method);

    /// <summary>Null if it is missing or empty.</summary>
    public string? Query(string name) =>
        Http.Request.Query[name].FirstOrDefault() is { Length: > 0 } value ? value : null;

    /// <exception cref="RegistryException">It is given, and not a number.</exception>
    public long? Number(string name) =>
        Query(name) is not { } text ? null
        : long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number
        : throw new RegistryException(400, "UNSUPPORTED", $"the parameter {name} must be a number from 0 up");

    public void Describe(ContentDigest digest)
    {
        Response.Headers[DigestHeader] = digest.ToString();
        Response.Headers.ETag = $"\"{digest}\"";
    }

    /// <param name="collection">"blobs" or "manifests".</param>
    public void Created(string collection, ContentDigest digest)
    {
        Response.StatusCode = StatusCodes.Status201Created;
        Response.Headers.Location = $"/v2/{Repository}/{collection}/{digest}";
        Response.Headers[DigestHeader] = digest.ToString();
        Caller.Audit?.Annotate("orchestrator/digest", digest.ToString());
    }

    public async Task WriteAsync(string contentType, ReadOnlyMemory<byte> body)
    {
        Response.ContentType = contentType;
        Response.ContentLength = body.Length;
        if (!IsHead)
            await Response.Body.WriteAsync(body, Token);
    }
}
