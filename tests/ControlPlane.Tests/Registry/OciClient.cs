using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.Oci;

namespace Orchestrator.ControlPlane.Tests.Registry;

sealed record OciResponse(int Status, IReadOnlyDictionary<string, string> Headers, byte[] Body)
{
    public string Text => Encoding.UTF8.GetString(Body);

    public JsonNode Json => JsonNode.Parse(Body) ?? throw new InvalidOperationException("the body is null");

    /// <summary>The status, and the specification's error code.</summary>
    public (int, string) Error => (Status, Body.Length == 0 ? "" : $"{Json["errors"]?[0]?["code"]}");

    public OciResponse Is(HttpStatusCode status)
    {
        Assert.True((int)status == Status, $"expected {(int)status}, got {Status}: {Text}");
        return this;
    }
}

/// <summary>A blob or a manifest.</summary>
sealed record Content(byte[] Bytes, string MediaType = "application/octet-stream")
{
    public Digest Digest => Digest.Of(Bytes);

    public string Descriptor => $$"""{"mediaType":"{{MediaType}}","digest":"{{Digest}}","size":{{Bytes.Length}}}""";

    public static Content Of(string text, string mediaType = "application/octet-stream") =>
        new(Encoding.UTF8.GetBytes(text), mediaType);

    public static Content Index(params Content[] entries) =>
        Of(
            $$"""{"schemaVersion":2,"manifests":[{{string.Join(',', entries.Select(each => each.Descriptor))}}]}""",
            MediaTypes.OciIndex
        );
}

/// <summary>An image of one layer.</summary>
/// <param name="Fields">More fields of its manifest, each followed by a comma.</param>
sealed record SampleImage(string Text, string Fields = "", string Architecture = "amd64")
{
    public Content Layer => Content.Of(Text);

    public Content Config =>
        Content.Of(
            $$$"""{"os":"linux","architecture":"{{{Architecture}}}","rootfs":{"type":"layers","diff_ids":["{{{Layer.Digest}}}"]}}""",
            "application/vnd.oci.image.config.v1+json"
        );

    public Content Manifest =>
        Content.Of(
            $$"""{{{Fields}}"schemaVersion":2,"config":{{Config.Descriptor}},"layers":[{{Layer.Descriptor}}]}""",
            MediaTypes.OciManifest
        );

    public Digest Digest => Manifest.Digest;

    public Content[] Parts => [Layer, Config, Manifest];
}

/// <summary>Plain requests below /v2/.</summary>
sealed class OciClient(HttpClient http)
{
    public HttpClient Http => http;

    /// <param name="path">Relative to /v2/, or absolute.</param>
    /// <param name="headers">Each as "Name: value".</param>
    public async Task<OciResponse> SendAsync(string method, string path, Content? body = null, params string[] headers)
    {
        using HttpRequestMessage request = new(new HttpMethod(method), path.StartsWith('/') ? path : $"/v2/{path}");
        if (body is not null)
            request.Content = new ByteArrayContent(body.Bytes) { Headers = { ContentType = new(body.MediaType) } };
        foreach (var header in headers.Select(each => each.Split(": ", 2)))
            Assert.True(
                request.Headers.TryAddWithoutValidation(header[0], header[1])
                    || request.Content?.Headers.TryAddWithoutValidation(header[0], header[1]) == true
            );
        using var response = await http.SendAsync(request);
        return new(
            (int)response.StatusCode,
            response
                .Headers.NonValidated.Concat(response.Content.Headers.NonValidated)
                .ToDictionary(each => each.Key, each => each.Value.ToString(), StringComparer.OrdinalIgnoreCase),
            await response.Content.ReadAsByteArrayAsync()
        );
    }

    public Task<OciResponse> GetAsync(string path, params string[] headers) => SendAsync("GET", path, null, headers);

    public Task<OciResponse> PutBlobAsync(string repository, Content blob) =>
        SendAsync("POST", $"{repository}/blobs/uploads/?digest={blob.Digest}", blob);

    /// <returns>The upload's location.</returns>
    public async Task<string> StartUploadAsync(string repository) =>
        (await SendAsync("POST", $"{repository}/blobs/uploads/")).Is(HttpStatusCode.Accepted).Headers["Location"];

    /// <param name="tag">Null pushes by digest.</param>
    public async Task<SampleImage> PushAsync(string repository, string? tag, SampleImage image)
    {
        (await PutBlobAsync(repository, image.Layer)).Is(HttpStatusCode.Created);
        (await PutBlobAsync(repository, image.Config)).Is(HttpStatusCode.Created);
        (await SendAsync("PUT", $"{repository}/manifests/{tag ?? $"{image.Digest}"}", image.Manifest)).Is(
            HttpStatusCode.Created
        );
        return image;
    }

    /// <summary>False if its manifest is absent. Fails if the image is there in part.</summary>
    public async Task<bool> HasAsync(string repository, SampleImage image)
    {
        var manifest = await GetAsync($"{repository}/manifests/{image.Digest}");
        if (manifest.Status == 404)
            return false;
        Assert.Equal(image.Manifest.Bytes, manifest.Is(HttpStatusCode.OK).Body);
        foreach (var blob in (Content[])[image.Layer, image.Config])
            Assert.Equal(blob.Bytes, (await GetAsync($"{repository}/blobs/{blob.Digest}")).Is(HttpStatusCode.OK).Body);
        return true;
    }
}
