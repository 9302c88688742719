using System.Net;

namespace Orchestrator.Oci.Client;

/// <summary>The push half of the OCI distribution protocol, for one repository.</summary>
/// <remarks>Each method throws an <see cref="ImageException"/> if the registry is unreachable or rejects it.</remarks>
public sealed class ImagePush(RegistryClient client)
{
    public async Task<bool> HasBlobAsync(ContentDigest digest, CancellationToken cancel)
    {
        // Any failure is left to the upload, whose response has a body that explains it.
        using var response = await client.SendAsync(HttpMethod.Head, $"blobs/{digest}", static _ => { }, cancel);
        return response.IsSuccessStatusCode;
    }

    /// <param name="write">Writes the blob from its start, once for each attempt.</param>
    public async Task PutBlobAsync(ContentReference blob, Func<Stream, Task> write, CancellationToken cancel)
    {
        using var started = await SendAsync(HttpMethod.Post, "blobs/uploads/", static () => null, cancel);
        if (started is not { Headers.Location: { } location, RequestMessage.RequestUri: { } asked })
            throw new ImageException(ImageFault.Unreachable, "the registry did not say where to upload the blob");
        var url = new Uri(asked, location);
        if (url.Scheme != asked.Scheme && url.Scheme != Uri.UriSchemeHttps)
            throw new ImageException(
                ImageFault.Unreachable,
                $"the registry wants the upload without TLS, at {url.Authority}"
            );
        using var finished = await SendAsync(
            HttpMethod.Put,
            $"{url.AbsoluteUri}{(url.Query.Length == 0 ? '?' : '&')}digest={blob.Digest}",
            () => new WrittenContent(blob.Size, write) { Headers = { ContentType = new("application/octet-stream") } },
            cancel
        );
    }

    public async Task PutManifestAsync(string reference, string mediaType, byte[] content, CancellationToken cancel)
    {
        using var response = await SendAsync(
            HttpMethod.Put,
            $"manifests/{reference}",
            () => new ByteArrayContent(content) { Headers = { ContentType = new(mediaType) } },
            cancel
        );
    }

    async Task<HttpResponseMessage> SendAsync(
        HttpMethod method,
        string path,
        Func<HttpContent?> content,
        CancellationToken cancel
    )
    {
        var response = await client.SendAsync(method, path, request => request.Content = content(), cancel);
        if (response.IsSuccessStatusCode)
            return response;
        using (response)
            throw await client.ErrorAsync(response, cancel);
    }

    sealed class WrittenContent(long size, Func<Stream, Task> write) : HttpContent
    {
        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) => write(stream);

        protected override bool TryComputeLength(out long length)
        {
            length = size;
            return true;
        }
    }
}
