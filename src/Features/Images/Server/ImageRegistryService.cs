using Google.Protobuf;
using Grpc.Core;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.Contracts;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;
using Orchestrator.Oci;
using Orchestrator.ServerCore.Security;
using Orchestrator.Store;

namespace Orchestrator.Registry;

/// <summary>The registry's gRPC API for `orch image`. Each method authorizes the repository that it touches.</summary>
sealed class ImageRegistryService(
    ClusterStore store,
    RegistryLog log,
    BlobFiles files,
    BlobReplicas replicas,
    ImageRemoval removal,
    ImageCopies copies,
    NodeImages nodes,
    RegistryTokens tokens,
    IClusterTrust trust,
    TimeProvider clock
) : ImageRegistry.ImageRegistryBase
{
    /// <summary>Below the size at which .NET allocates on the large object heap.</summary>
    const int ChunkBytes = 64 << 10;

    static readonly TimeSpan DefaultTokenLife = TimeSpan.FromHours(24);

    public override Task<ListImagesReply> List(ListImagesRequest request, ServerCallContext context) =>
        RpcErrors.Translated(async () =>
        {
            var repository =
                request.Name.Length == 0
                    ? null
                    : Authorized(context, request.Name, RegistryAccess.RequirePull).Repository;
            if (repository is null)
                RegistryAccess.RequireList(store.Current, context.User());
            var index = await log.ReadAsync(context.CancellationToken);
            var usage = ImageUsage.Of(index.State);
            var visible = RegistryAccess.Listable(index.State, context.User());
            var tags = index.Tags(repository).Where(visible.Shows).ToList();
            var reply = new ListImagesReply { UsedBytes = index.UsedBytes(), QuotaBytes = files.QuotaBytes };
            foreach (var tag in tags)
                if (index.Resolve(tag.Repository, tag.Tag) is { } manifest)
                    reply.Images.Add(Summary(index, usage, manifest, tag));
            if (!request.IncludeUntagged)
                return reply;
            var named = tags.Select(tag => (tag.Repository, tag.Digest))
                .Concat(
                    index
                        .Manifests(repository)
                        .SelectMany(each => each.Manifests.Select(entry => (each.Repository, (ContentDigest?)entry)))
                )
                .ToHashSet();
            foreach (
                var manifest in index
                    .Manifests(repository)
                    .Where(each => !named.Contains((each.Repository, each.Digest)) && visible.Shows(each))
            )
                reply.Images.Add(Summary(index, usage, manifest, null));
            return reply;
        });

    public override Task<ImageSummary> Get(GetImageRequest request, ServerCallContext context) =>
        RpcErrors.Translated(async () =>
        {
            var (repository, reference) = Authorized(context, request.Name, RegistryAccess.RequirePull);
            var index = await log.ReadAsync(context.CancellationToken);
            if (
                index.Resolve(repository, reference) is not { } manifest
                || !RegistryAccess.Pullable(index.State, context.User()).Shows(manifest)
            )
                throw RegistryException.ManifestUnknown(repository, reference);
            return Summary(index, ImageUsage.Of(index.State), manifest, index.Tag(repository, reference));
        });

    public override Task ReadContent(
        ReadContentRequest request,
        IServerStreamWriter<ContentChunk> responseStream,
        ServerCallContext context
    ) =>
        RpcErrors.Translated(async () =>
        {
            var (token, repository) = (context.CancellationToken, request.Repository);
            RegistryAccess.RequirePull(store.Current, context.User(), repository);
            var digest = RegistryRoute.DigestOf(request.Digest);
            var index = await log.ReadAsync(token);
            var visible = RegistryAccess.Pullable(index.State, context.User());
            ContentEntry entry =
                index.Manifest(repository, digest) is { } manifest && visible.Shows(manifest) ? manifest
                : index.Blob(repository, digest) is { } blob && visible.Shows(blob) ? blob
                : throw RegistryException.BlobUnknown(repository, digest);
            await using var content = await replicas.OpenAsync(entry, 0, token);
            var buffer = new byte[ChunkBytes];
            // A write has serialized the message when it returns, so the buffer can be shared.
            for (int read; (read = await content.ReadAsync(buffer, token)) > 0; )
                await responseStream.WriteAsync(
                    new() { Data = UnsafeByteOperations.UnsafeWrap(buffer.AsMemory(0, read)) },
                    token
                );
            return true;
        });

    public override Task<ImageSummary> Copy(CopyImageRequest request, ServerCallContext context) =>
        RpcErrors.Translated(async () =>
        {
            var source = Authorized(context, request.Source, RegistryAccess.RequirePull);
            var target = Authorized(context, request.Target, RegistryAccess.RequirePush);
            if (!RepositoryNames.IsTag(target.Reference))
                throw RpcErrors.Invalid($"{request.Target} has a digest; name the copy as NAME or NAME:TAG");
            var copy = await copies.CopyAsync(context.User(), source, target, context.CancellationToken);
            RegistryIndex index = new(store.Current);
            return Summary(index, ImageUsage.Of(index.State), copy, index.Tag(target.Repository, target.Reference));
        });

    public override Task<PruneImagesReply> Remove(RemoveImageRequest request, ServerCallContext context) =>
        RpcErrors.Translated(() =>
            removal.RemoveAsync(
                context.User(),
                Authorized(context, request.Name, static (state, user, repository) =>
                    Authorization.Require(state, user, RegistryAccess.Delete(repository))
                ),
                request.Force,
                user =>
                    Authorization.Allows(store.Current, context.User(), new("list", "", "pods", user.Namespace))
                        ? $"{user.Key}"
                        : "a workload",
                context.CancellationToken
            )
        );

    public override Task<PruneImagesReply> Prune(PruneImagesRequest request, ServerCallContext context) =>
        RpcErrors.Translated(() =>
        {
            Authorization.Require(store.Current, context.User(), RegistryAccess.Delete(""));
            return removal.PruneAsync(request, context.CancellationToken);
        });

    public override Task<VerifyImagesReply> Verify(VerifyImagesRequest request, ServerCallContext context) =>
        RpcErrors.Translated(() =>
        {
            // It shows the images of all namespaces' pods.
            Authorization.Require(store.Current, context.User(), RegistryAccess.Delete(""));
            Authorization.Require(store.Current, context.User(), new("list", "", "nodes"));
            return nodes.VerifyAsync(request, context.CancellationToken);
        });

    public override Task<RegistryToken> CreateToken(CreateRegistryTokenRequest request, ServerCallContext context) =>
        RpcErrors.Translated(() =>
        {
            if (
                ClientCertificate.Of(context.GetHttpContext()) is not { } certificate
                || context.User().Impersonator is not null
            )
                throw RpcErrors.Invalid(
                    "only a user's own certificate is exchanged for a token; the token of a service account or of an "
                        + "OIDC provider is a password for the registry as it is"
                );
            if (request.TtlSeconds < 0)
                throw RpcErrors.Invalid("a token's life can't be negative");
            var now = clock.GetUtcNow();
            var life = request.TtlSeconds == 0 ? DefaultTokenLife.TotalSeconds : request.TtlSeconds;
            var expires = now.AddSeconds(Math.Min(life, (certificate.Expires - now).TotalSeconds));
            return Task.FromResult(
                new RegistryToken
                {
                    Token = tokens.Issue(certificate.Identity, expires),
                    ExpiresUnixSeconds = expires.ToUnixTimeSeconds(),
                    Roots = trust.RootsPem,
                }
            );
        });

    public override Task<RevisionImagesReply> RevisionImages(
        RevisionImagesRequest request,
        ServerCallContext context
    ) =>
        RpcErrors.Translated(async () =>
        {
            var (kind, plural) =
                request.Kind == ReplicaSet.KindName
                    ? (ReplicaSet.KindName, "replicasets")
                    : (ControllerRevision.KindName, "controllerrevisions");
            // By the right with which `orch rollout undo` found the revision.
            Authorization.Require(store.Current, context.User(), new("list", "apps", plural, request.Namespace));
            var index = await log.ReadAsync(context.CancellationToken);
            var revision = WorkloadRevision.Of(index.State.Find(new(kind, request.Namespace, request.Name)))
                ?? throw RpcErrors.NotFound(new(kind, request.Namespace, request.Name));
            RevisionImagesReply reply = new();
            reply.Pinned.Add(RolledOutImages.Of(revision, index, reply.Gone.Add));
            return reply;
        });

    ImageReference Authorized(ServerCallContext context, string name, Action<ClusterState, Caller, string> require)
    {
        var image = ImageReference.Parse(name, new(store.Current));
        require(store.Current, context.User(), image?.Repository ?? "");
        try
        {
            return image ?? new(RepositoryNames.Of(ImageName.Parse(name)), ""); // one of the two says what is wrong
        }
        catch (ImageException invalid)
        {
            throw RpcErrors.Invalid(invalid.Message);
        }
    }

    static ImageSummary Summary(RegistryIndex index, ImageUsage usage, ManifestEntry manifest, TagEntry? tag) =>
        new()
        {
            Name = RepositoryNames.Display(manifest.Repository, tag?.Tag ?? $"{manifest.Digest}"),
            Repository = manifest.Repository,
            Tag = tag?.Tag ?? "",
            Digest = $"{manifest.Digest}",
            MediaType = manifest.MediaType,
            SizeBytes = index.ContentOf(manifest).Sum(entry => entry.Size),
            PushedUnixSeconds = (tag?.Changed ?? manifest.Pushed).ToUnixTimeSeconds(),
            Architectures = { manifest.Architectures ?? [] },
            OfEarlierNamespace = ImageOwnership.IsOfEarlierNamespace(index.State, manifest),
            InUse =
                (tag is null ? null : usage.UserOf(tag.Repository, tag.Tag)) is not null
                || index.WithEntries([manifest]).Any(each => usage.UserOf(each.Repository, each.Digest) is not null),
        };
}
