using Grpc.Core;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Output;
using Orchestrator.Contracts;
using Orchestrator.Oci;

namespace Orchestrator.Cli.Commands.Applications.Images;

sealed record StoredManifest(ContentDigest Digest, byte[] Content, ManifestOutline Outline)
{
    /// <summary>False for an index and for an artifact.</summary>
    public bool IsImage =>
        Outline
            is {
                Blobs.Count: > 0,
                ArtifactType: "application/vnd.oci.image.config.v1+json"
                    or "application/vnd.docker.container.image.v1+json"
            };
}

/// <summary>An image in the cluster's registry. All that is read of it is verified.</summary>
/// <param name="Manifests">The entries of an index come before it, so the image's own manifest is the last.</param>
sealed record StoredImage(ClusterConnection Cluster, ImageSummary Summary, IReadOnlyList<StoredManifest> Manifests)
{
    public StoredManifest Root => Manifests[^1];

    /// <summary>Without non-distributable layers, which stay where their URLs point.</summary>
    public IEnumerable<ContentReference> Blobs =>
        Manifests
            .SelectMany(manifest => manifest.Outline.Blobs)
            .Where(blob => !blob.IsForeign)
            .DistinctBy(blob => blob.Digest);

    /// <summary>As progress bars name a blob.</summary>
    public static string Label(ContentDigest digest) => digest.Hex[..12];

    public static async Task<StoredImage> GetAsync(ClusterConnection cluster, string name, CancellationToken token)
    {
        var summary = await cluster.CallRegistryAsync(client =>
            client.GetAsync(new() { Name = name }, cancellationToken: token)
        );
        List<StoredManifest> manifests = [];
        var image = new StoredImage(cluster, summary, manifests);
        await AddAsync(ContentDigest.Parse(summary.Digest), summary.MediaType);
        return image;

        async Task AddAsync(ContentDigest digest, string? mediaType)
        {
            if (manifests.Exists(manifest => manifest.Digest == digest))
                return;
            var content = await image.ReadAsync(digest, token);
            var outline = ManifestOutline.Parse(content, mediaType);
            foreach (var entry in outline.Manifests)
                await AddAsync(entry.Digest, null);
            manifests.Add(new(digest, content, outline));
        }
    }

    /// <summary>For a manifest or a configuration.</summary>
    public async Task<byte[]> ReadAsync(ContentDigest digest, CancellationToken token)
    {
        using MemoryStream content = new();
        await CopyAsync(digest, content, null, token);
        return content.ToArray();
    }

    /// <summary>If a server fails midway, the next one continues.</summary>
    /// <exception cref="CliException">What arrived has another digest.</exception>
    public async Task CopyAsync(ContentDigest digest, Stream target, ProgressDisplay.Bar? bar, CancellationToken token)
    {
        using var hash = digest.CreateHash();
        long written = 0;
        await Cluster.AskRegistryAsync(async client =>
        {
            ReadContentRequest request = new() { Repository = Summary.Repository, Digest = $"{digest}" };
            using var call = client.ReadContent(request, cancellationToken: token);
            long position = 0;
            await foreach (var chunk in call.ResponseStream.ReadAllAsync(token))
            {
                var fresh = chunk.Data.Memory[(int)Math.Min(written - position, chunk.Data.Length)..];
                position += chunk.Data.Length;
                hash.AppendData(fresh.Span);
                await target.WriteAsync(fresh, token);
                written += fresh.Length;
                bar?.Advance(fresh.Length);
            }

            return true;
        });
        if (ContentDigest.Of(hash) != digest)
            throw new CliException(
                $"{digest} is damaged on {Cluster.Server.Authority}; try another server with --server"
            );
    }
}
