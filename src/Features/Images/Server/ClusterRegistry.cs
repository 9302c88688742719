using Orchestrator.ApiServer.Access;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Outcomes;
using Orchestrator.Model.State;
using Orchestrator.Oci;
using Orchestrator.Store;

namespace Orchestrator.Registry;

/// <summary>
/// Stores blobs and manifests in the cluster's registry. When a call returns, a majority of the servers has flushed
/// the content. Callers authorize with <see cref="RequirePush"/> first.
/// </summary>
/// <remarks>
/// Every method may throw a <see cref="RegistryException"/> or a <see cref="StoreUnavailableException"/>.
/// </remarks>
sealed class ClusterRegistry(
    ClusterStore store,
    RegistryLog log,
    BlobFiles files,
    BlobReplicas replicas,
    RegistryEviction eviction,
    OutcomeLog outcomes,
    ManifestArchitectures architectures
)
{
    /// <summary>Blobs, manifests and tags of all repositories. Each is an object in every server's memory.</summary>
    public const int MaxEntries = 100_000;

    /// <exception cref="ApiMachinery.Errors.ApiException">The caller may not push there.</exception>
    public void RequirePush(Caller caller, string repository)
    {
        RegistryAccess.RequirePush(store.Current, caller, repository);
        if (!RepositoryNames.IsRepository(repository))
            throw new RegistryException(400, "NAME_INVALID", $"\"{repository}\" is not a repository name");
    }

    /// <summary>Whether a push can skip a blob. If so, it is not collected for at least half an hour.</summary>
    public async Task<bool> HasBlobAsync(string repository, ContentDigest digest, CancellationToken token)
    {
        // One that no server has any more is reported as missing, so that a push brings it back.
        if (
            (await log.ReadAsync(token)).Blob(repository, digest) is not { } known
            || !await replicas.ExistsAsync(known, token)
        )
            return false;
        return await log.AddAsync(
            transaction =>
            {
                var blob = transaction.Index.Blob(repository, digest);
                if (blob is not null && !(transaction.Now - blob.Reserved < GarbageCollection.Reservation / 2))
                    transaction.Put(blob with { Reserved = transaction.Now });
                return blob is not null;
            },
            token
        );
    }

    /// <summary>Adds a blob of another repository without a transfer.</summary>
    /// <param name="from">Null for any repository.</param>
    /// <returns>False if no repository that the caller may pull has it.</returns>
    public Task<bool> MountAsync(
        Caller caller,
        string repository,
        ContentDigest digest,
        string? from,
        CancellationToken token
    ) => LinkAsync(repository, digest, from, RegistryAccess.Pullable(store.Current, caller).Shows, token);

    /// <inheritdoc cref="MountAsync"/>
    public async Task<bool> LinkAsync(
        string repository,
        ContentDigest digest,
        string? from,
        Func<BlobEntry, bool> mayPull,
        CancellationToken token
    )
    {
        if (SourceIn(await log.ReadAsync(token)) is not { } known || !await replicas.ExistsAsync(known, token))
            return false;
        return await log.AddAsync(
            transaction =>
            {
                if (SourceIn(transaction.Index) is not { } source)
                    return false;
                RequireFreeEntry(transaction.Index.State);
                transaction.Put(source with { Repository = repository, Reserved = transaction.Now });
                return true;
            },
            token
        );

        BlobEntry? SourceIn(RegistryIndex index) =>
            index.Blobs(from).FirstOrDefault(blob => blob.Digest == digest && blob.Replicated && mayPull(blob));
    }

    /// <summary>Reads a blob to its end, and stores it if it has this digest.</summary>
    public async Task PutBlobAsync(string repository, ContentDigest digest, Stream content, CancellationToken token)
    {
        using var incoming = new IncomingBlob(files);
        await incoming.AppendAsync(content, RequireWithinQuota, token);
        await incoming.FinishAsync(digest, token);
        await PutBlobAsync(repository, digest, incoming.Path, token);
    }

    /// <param name="file">
    /// Verified and flushed, at one of the <see cref="BlobFiles.NewIncomingPath"/>. It is moved.
    /// </param>
    public Task PutBlobAsync(string repository, ContentDigest digest, string file, CancellationToken token) =>
        StoreAsync(
            repository,
            digest,
            file,
            (transaction, blob) => transaction.Put(blob with { Replicated = true }),
            token
        );

    /// <summary>Stores a manifest or an index whose parts the repository has, and moves these tags to it.</summary>
    public async Task<Digest> PutManifestAsync(
        string repository,
        IReadOnlyList<string> tags,
        byte[] content,
        CancellationToken token
    )
    {
        var digest = Digest.Of(content);
        await PutManifestAsync(repository, tags, digest, content, null, token);
        return digest;
    }

    public async Task<ManifestOutline> PutManifestAsync(
        string repository,
        IReadOnlyList<string> tags,
        ContentDigest digest,
        byte[] content,
        string? contentType,
        CancellationToken token,
        IReadOnlyList<string>? owners = null
    )
    {
        if (tags.FirstOrDefault(tag => !RepositoryNames.IsTag(tag)) is { } bad)
            throw new RegistryException(400, "MANIFEST_INVALID", $"\"{bad}\" is not a tag");
        using var incoming = new IncomingBlob(files);
        await incoming.AppendAsync(new MemoryStream(content), RequireWithinQuota, token);
        await incoming.FinishAsync(digest, token);
        var outline = Parse(content, contentType);
        RegistryTransaction.ReferencedBy(await log.ReadAsync(token), repository, outline); // before it takes any quota
        var runsOn = await architectures.ReadAsync(repository, content, token);
        await StoreAsync(
            repository,
            digest,
            incoming.Path,
            (transaction, blob) =>
            {
                transaction.PutManifest(blob, outline, tags, runsOn, owners);
                if (transaction.Index.AnyBlob(repository, digest) is { Replicated: false })
                    transaction.Remove(blob); // the manifest's own entry keeps the file from now on
            },
            token
        );
        outcomes.For(DependencyChecks.RegistryPushes).Succeeded();
        return outline;
    }

    /// <summary>Stores an index of manifests that the repository has, and moves these tags to it.</summary>
    public async Task<Digest> PutIndexAsync(
        string repository,
        IReadOnlyList<string> tags,
        IEnumerable<(string Architecture, string Digest)> images,
        CancellationToken token
    )
    {
        var stored = await log.ReadAsync(token);
        var entries =
            from image in images
            orderby image.Architecture
            let manifest = stored.Resolve(repository, image.Digest)
                ?? throw RegistryException.ManifestUnknown(repository, image.Digest)
            select new Descriptor(manifest.MediaType, $"{manifest.Digest}", manifest.Size)
            {
                Platform = new(image.Architecture, HostPlatform.Os),
            };
        ManifestDocument index = new()
        {
            SchemaVersion = 2,
            MediaType = MediaTypes.OciIndex,
            Manifests = [.. entries],
        };
        return await PutManifestAsync(repository, tags, index.ToBytes(), token);
    }

    /// <exception cref="RegistryException">Even an empty registry has no room for so many bytes.</exception>
    public void RequireWithinQuota(long bytes)
    {
        if (bytes > files.QuotaBytes)
            throw RegistryException.OverQuota(bytes, new RegistryIndex(store.Current).UsedBytes(), files.QuotaBytes);
    }

    async Task StoreAsync(
        string repository,
        ContentDigest digest,
        string file,
        Action<RegistryTransaction, BlobEntry> commit,
        CancellationToken token
    )
    {
        var wanted = new BlobEntry(repository, digest, new FileInfo(file).Length);
        string? reservation;
        try
        {
            reservation = await log.AddAsync(Reserve, token);
        }
        catch (RegistryException full) when (full.Code == 413)
        {
            await eviction.MakeRoomAsync(
                () =>
                    IsOutOfEntries(store.Current)
                    || new RegistryIndex(store.Current).UsedBytes() + wanted.Size > files.QuotaBytes,
                token
            );
            try
            {
                reservation = await log.AddAsync(Reserve, token);
            }
            catch (RegistryException still) when (still.Code == 413)
            {
                outcomes
                    .For(DependencyChecks.RegistryPushes)
                    .Failed($"{RegistryException.Size(wanted.Size)} more do not fit");
                await log.RemoveAsync(ReleaseBlobs, token);
                throw;
            }
        }

        files.Add(digest, file);
        await replicas.ReplicateAsync(digest, wanted.Size, token);
        await log.AddAsync(
            transaction =>
            {
                // If no entry kept the file in between, servers may have removed their copies.
                if (UidIn(transaction) != reservation && transaction.Index.Manifest(repository, digest) is null)
                    throw RegistryException.Retry($"{digest} was removed while it was pushed; push it again");
                commit(transaction, transaction.Index.AnyBlob(repository, digest) ?? wanted);
                return true;
            },
            token
        );

        string? Reserve(RegistryTransaction transaction)
        {
            var index = transaction.Index;
            var stored = index.Files().ToList();
            var used = stored.Sum(entry => entry.Size);
            if (used + wanted.Size > files.QuotaBytes && !stored.Exists(entry => entry.Digest == digest))
                throw RegistryException.OverQuota(wanted.Size, used, files.QuotaBytes);
            RequireFreeEntry(index.State);
            transaction.Put((index.AnyBlob(repository, digest) ?? wanted) with { Reserved = transaction.Now });
            return UidIn(transaction);
        }

        // The push fails, so what it has uploaded must not block the quota for an hour.
        bool ReleaseBlobs(RegistryTransaction transaction)
        {
            foreach (
                var blob in transaction
                    .Index.Blobs(repository)
                    .Where(blob => blob.Reserved is not null)
                    .Take(GarbageCollection.BatchSize)
            )
                transaction.Put(blob with { Reserved = null });
            return true;
        }

        string? UidIn(RegistryTransaction transaction) => transaction.Index.State.Find(wanted.Key())?.Metadata.Uid;
    }

    static bool IsOutOfEntries(ClusterState state) =>
        state.Objects.GetValueOrDefault(Record.KindName)?.Count >= MaxEntries;

    static void RequireFreeEntry(ClusterState state)
    {
        if (IsOutOfEntries(state))
            throw new RegistryException(
                413,
                "DENIED",
                $"the registry holds its limit of {MaxEntries} blobs, manifests and tags; run `orch image prune`"
            );
    }

    static ManifestOutline Parse(byte[] content, string? contentType)
    {
        try
        {
            return ManifestOutline.Parse(content, contentType);
        }
        catch (ImageException invalid)
        {
            throw new RegistryException(400, "MANIFEST_INVALID", invalid.Message);
        }
    }
}
