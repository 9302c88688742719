using Google.Protobuf;
using Grpc.Core;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.ApiServer.Nodes;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Oci;
using Orchestrator.Oci.Archives;
using Orchestrator.Store;

namespace Orchestrator.Registry;

/// <summary>
/// `orch image import`: stores an archive's images in the registry, and then sends the archive to the nodes. So a pod
/// that waits for the image starts at once.
/// </summary>
sealed class ClusterImages(ClusterStore store, ClusterRegistry registry, BlobFiles files, INodeGateway nodes)
    : IClusterImages
{
    const int ChunkBytes = 256 << 10;

    static readonly ImageLimits Limits = new();

    public Resource AsRolledOut(
        Resource past,
        Resource? live,
        ClusterState then,
        ClusterState now,
        Action<string> warn
    ) => RolledOutImages.Pin(past, live, then, now, warn);

    public async Task<ImportImageReply> ImportAsync(
        Caller caller,
        ImportImageStart start,
        IAsyncEnumerable<ByteString> archive,
        CancellationToken token
    )
    {
        var state = await store.ReadAsync(token);
        if (start.Nodes.FirstOrDefault(name => state.Find(new(Node.KindName, "", name)) is null) is { } unknown)
            throw RpcErrors.NotFound(new ResourceKey(Node.KindName, "", unknown));
        var directory = Directory.CreateDirectory(files.NewIncomingPath()).FullName;
        try
        {
            var name = start.Name.Length > 0 ? ImageName.Parse(start.Name) : null;
            var file = Path.Combine(directory, "archive");
            await SaveAsync(archive, file, token);
            ImportImageReply reply = new();
            var kept = await StoreAsync(caller, file, name, reply, token);
            List<string> targets =
            [
                .. start.Nodes.Count > 0
                    ? start.Nodes.Distinct()
                    : store
                        .Current.All<Node>(Node.KindName)
                        .Where(node =>
                            node.IsReady() && (node.Architecture() is not { } its || kept?.Contains(its) != false)
                        )
                        .Select(node => node.Name),
            ];
            if (targets.Count == 0 && reply.Stored.Count == 0)
                throw RpcErrors.Unavailable("no node is ready to receive the image");
            reply.Images.AddRange(await SendAsync(file, start, targets, token));
            return reply;
        }
        catch (ImageException invalid)
        {
            throw new RpcException(new Status(StatusCode.FailedPrecondition, invalid.Message));
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    async Task SaveAsync(IAsyncEnumerable<ByteString> archive, string path, CancellationToken token)
    {
        await using var file = new FileStream(
            path,
            FileMode.CreateNew,
            FileAccess.Write,
            FileShare.None,
            bufferSize: 0
        );
        await foreach (var data in archive.WithCancellation(token))
        {
            if (file.Position + data.Length > Limits.LayerBytes)
                throw new ImageException(ImageFault.Invalid, $"the archive is longer than {Limits.LayerBytes} bytes");
            await files.EnsureRoomAsync(data.Length, token);
            file.Write(data.Span);
        }
    }

    /// <summary>The archive's images for each architecture that it shares with the nodes.</summary>
    async Task<List<(string Architecture, ImageName Name, Digest Manifest)>> StageAsync(
        string file,
        BlobStore staged,
        ImageName? given,
        ImportImageReply reply,
        CancellationToken token
    )
    {
        using var source = ImportSource.Open(file, Limits, files.RequireRoom);
        await files.EnsureRoomAsync(source.TotalBytes, token);
        var wanted = Architectures
            .Of(store.Current.All<Node>(Node.KindName))
            .DefaultIfEmpty(HostPlatform.Architecture)
            .ToList();
        List<(string, ImageName, Digest)> found = [];
        foreach (var architecture in wanted)
        {
            try
            {
                ImageImport import = new(source, staged, Limits) { Architecture = architecture };
                foreach (var (name, manifest) in await import.RunAsync(given, token))
                    found.Add((architecture, name, manifest));
            }
            catch (ImageException other)
                when (other.IsForOtherPlatform && (found.Count > 0 || architecture != wanted[^1]))
            {
                reply.Warnings.Add($"nothing is imported for the {architecture} nodes: {other.Message}");
            }
        }

        return found;
    }

    /// <returns>The architectures of the images.</returns>
    async Task<List<string>> StoreAsync(
        Caller caller,
        string file,
        ImageName? given,
        ImportImageReply reply,
        CancellationToken token
    )
    {
        var directory = $"{file}-blobs";
        var staged = new BlobStore(directory);
        var found = await StageAsync(file, staged, given, reply, token);
        foreach (var name in found.Select(image => image.Name).Where(name => name.ClusterRepository is null).Distinct())
            reply.Warnings.Add($"{name} is only on the nodes, because the cluster's registry can't store such a name");
        var images = found
            .Where(image => image.Name.ClusterRepository is not null)
            .Select(image =>
                (
                    image.Name,
                    Repository: RepositoryNames.Of(image.Name),
                    Content: ImageContent.Read(staged, image.Manifest, Limits),
                    Manifest: staged.Read(image.Manifest, Limits.ManifestBytes),
                    image.Architecture
                )
            )
            .ToList();
        foreach (var image in images)
            registry.RequirePush(caller, image.Repository);

        // All blobs before any tag, so that a full quota leaves none of the images.
        Dictionary<Digest, string> storedIn = [];
        foreach (var (_, repository, content, _, _) in images)
        {
            foreach (var blob in content.Layers.Select(layer => layer.Blob).Append(content.Config).Distinct())
            {
                if (storedIn.TryAdd(blob, repository))
                    await registry.PutBlobAsync(repository, blob, staged.PathOf(blob), token);
                else
                    await registry.LinkAsync(repository, blob, storedIn[blob], static _ => true, token);
            }
        }

        foreach (var same in images.GroupBy(image => (image.Name, image.Repository)))
        {
            var (name, repository) = same.Key;
            string[] tags = name.Tag is { } tag ? [tag] : [];
            // Of two with one name and architecture, the last counts.
            var variants = same.Reverse().DistinctBy(image => image.Architecture).ToList();
            var isIndex = variants.Exists(image => image.Content.Manifest != variants[0].Content.Manifest);
            foreach (var image in variants)
                await registry.PutManifestAsync(repository, isIndex ? [] : tags, image.Manifest, token);
            var digest = isIndex
                ? await registry.PutIndexAsync(
                    repository,
                    tags,
                    variants.Select(image => (image.Architecture, $"{image.Content.Manifest}")),
                    token
                )
                : variants[0].Content.Manifest;
            reply.Stored.Add(new ImportedImage { Name = $"{name}", Digest = $"{digest}" });
        }

        Directory.Delete(directory, recursive: true);
        return found.ConvertAll(image => image.Architecture);
    }

    async Task<List<ImportedImage>> SendAsync(
        string path,
        ImportImageStart start,
        List<string> targets,
        CancellationToken token
    )
    {
        var open = new List<(string Node, NodeCall Call)>();
        try
        {
            foreach (var node in targets)
                open.Add((node, await nodes.StartAsync(node, new Call { ImportImage = start }, token)));
            await using var file = File.OpenRead(path);
            var buffer = new byte[ChunkBytes];
            for (int read; open.Count > 0 && (read = await file.ReadAsync(buffer, token)) > 0; )
            {
                var data = ByteString.CopyFrom(buffer, 0, read);
                await Task.WhenAll(open.Select(each => each.Call.WriteAsync(data, token)));
            }

            var results = await Task.WhenAll(open.Select(each => ImportedAsync(each.Node, each.Call, token)));
            return [.. results.SelectMany(images => images)];
        }
        finally
        {
            foreach (var (_, call) in open)
                await call.DisposeAsync();
        }
    }

    static async Task<List<ImportedImage>> ImportedAsync(string node, NodeCall call, CancellationToken token)
    {
        await call.FinishAsync(token);
        var images = new List<ImportedImage>();
        await foreach (var data in call.ReadAsync(token))
        {
            var image = ImportedImage.Parser.ParseFrom(data);
            image.Node = node;
            images.Add(image);
        }

        return images;
    }
}
