using System.Text;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.Oci;

namespace Orchestrator.NodeAgent.Cri;

/// <summary>Writes an image into containerd's content store. containerd unpacks it for its first container.</summary>
sealed class ImageUpload(CriClient client, CancellationToken cancel)
{
    // With Docker's types containerd detects each layer's compression.
    const string ManifestType = "application/vnd.docker.distribution.manifest.v2+json",
        ConfigType = "application/vnd.docker.container.image.v1+json",
        LayerType = "application/vnd.docker.image.rootfs.diff.tar";

    /// <summary>Below the size of large objects.</summary>
    const int ChunkBytes = 64 << 10;

    readonly string _lease = $"orch-{Guid.NewGuid():N}";

    /// <param name="process">The "config" part of the image's configuration.</param>
    public async Task RunAsync(
        string name,
        JsonObject process,
        IReadOnlyList<ImageLayer> layers,
        Func<Digest, Stream> open
    )
    {
        LeasesApi.Leases.LeasesClient leases = new(client.Channel);
        // The expiry frees what a failed upload leaves.
        LeasesApi.CreateRequest lease = new()
        {
            Id = _lease,
            Labels = { ["containerd.io/gc.expire"] = $"{DateTime.UtcNow.AddHours(1):s}Z" },
        };
        await client.CallAsync(leases.CreateAsync, lease, cancel);
        List<ImagesApi.Blob> written = [];
        foreach (var layer in layers)
            written.Add(await WriteAsync(LayerType, layer.Blob, open(layer.Blob), []));
        JsonObject settings = new()
        {
            ["os"] = "linux",
            ["architecture"] = HostPlatform.Architecture,
            ["config"] = process,
            ["rootfs"] = new JsonObject
            {
                ["type"] = "layers",
                ["diff_ids"] = OciConfig.Texts(layers.Select(layer => $"{layer.DiffId}")),
            },
        };
        var config = await WriteAsync(ConfigType, settings, []);
        JsonObject manifest = new()
        {
            ["schemaVersion"] = 2,
            ["mediaType"] = ManifestType,
            ["config"] = Describe(config),
            ["layers"] = new JsonArray([.. written.Select(Describe)]),
        };
        ImagesApi.Image image = new()
        {
            Name = name,
            Labels = { ["io.cri-containerd.image"] = "managed" },
            Target = await WriteAsync(ManifestType, manifest, [config, .. written]),
        };
        await client.CallAsync(
            new ImagesApi.Images.ImagesClient(client.Channel).CreateAsync,
            new ImagesApi.CreateRequest { Image = image },
            cancel
        );
        await client.CallAsync(leases.DeleteAsync, new LeasesApi.DeleteRequest { Id = _lease }, cancel);
    }

    static JsonObject Describe(ImagesApi.Blob blob) =>
        new()
        {
            ["mediaType"] = blob.MediaType,
            ["digest"] = blob.Digest,
            ["size"] = blob.Size,
        };

    Task<ImagesApi.Blob> WriteAsync(string type, JsonObject document, IReadOnlyList<ImagesApi.Blob> references)
    {
        var bytes = Encoding.UTF8.GetBytes(document.ToJsonString());
        return WriteAsync(type, Digest.Of(bytes), new MemoryStream(bytes), references);
    }

    async Task<ImagesApi.Blob> WriteAsync(
        string type,
        Digest digest,
        Stream source,
        IReadOnlyList<ImagesApi.Blob> references
    )
    {
        await using var content = source;
        var headers = CriClient.Headers();
        headers.Add("containerd-lease", _lease);
        using var call = new ContentApi.Content.ContentClient(client.Channel).Write(headers, cancellationToken: cancel);
        try
        {
            // It starts at the end if another namespace of containerd has the blob.
            var offset = content.Position = await SendAsync(
                new()
                {
                    Ref = $"{_lease}-{digest.Hex}",
                    Total = content.Length,
                    Expected = $"{digest}",
                }
            );
            var chunk = new byte[ChunkBytes];
            for (int count; (count = await content.ReadAsync(chunk, cancel)) > 0; )
                offset = await SendAsync(
                    new()
                    {
                        Action = ContentApi.WriteAction.Write,
                        Offset = offset,
                        Data = UnsafeByteOperations.UnsafeWrap(chunk.AsMemory(0, count)),
                    }
                );
            var labels = references
                .Index()
                .ToDictionary(each => $"containerd.io/gc.ref.content.{each.Index}", each => each.Item.Digest);
            await SendAsync(
                new()
                {
                    Action = ContentApi.WriteAction.Commit,
                    Offset = offset,
                    Labels = { labels },
                }
            );
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.AlreadyExists)
        {
            // containerd has added its copy to the lease.
        }
        catch (RpcException e)
        {
            cancel.ThrowIfCancellationRequested();
            throw client.Translate(e);
        }

        return new()
        {
            MediaType = type,
            Digest = $"{digest}",
            Size = content.Length,
        };

        async Task<long> SendAsync(ContentApi.WriteRequest request)
        {
            await call.RequestStream.WriteAsync(request, cancel);
            return await call.ResponseStream.MoveNext(cancel)
                ? call.ResponseStream.Current.Offset
                : throw new IOException($"containerd ended the upload of {digest}");
        }
    }
}
