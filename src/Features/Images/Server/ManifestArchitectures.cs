using Microsoft.Extensions.Logging;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.State;
using Orchestrator.Oci;
using Orchestrator.ServerCore;
using Orchestrator.Store;

namespace Orchestrator.Registry;

/// <summary>
/// Reads which architectures an image is for: at a push, and on the leader for what an earlier release has stored.
/// </summary>
sealed partial class ManifestArchitectures(
    ClusterStore store,
    RegistryLog log,
    BlobReplicas replicas,
    TimeProvider clock,
    ILogger<ManifestArchitectures> logger
) : ILeaderTask
{
    /// <summary>More than exist; it bounds the entry.</summary>
    const int MaxArchitectures = 32;

    const int BatchSize = 100;

    static readonly TimeSpan RetryDelay = TimeSpan.FromMinutes(10);

    public async Task RunAsync(Fence fence, CancellationToken token)
    {
        while (true)
        {
            var state = store.Current;
            var isComplete = true;
            foreach (var batch in new RegistryIndex(state).Manifests().Where(IsUnread).Chunk(BatchSize))
                isComplete &= await BackfillAsync(batch, token);
            await (
                isComplete
                    ? store.ChangeAsync(
                        state.Revision,
                        static change =>
                            ImagePlatforms.DependsOn(change.Key) && IsUnread(RegistryEntry.From(change.After)),
                        token
                    )
                    : Task.Delay(RetryDelay, clock, token)
            );
        }
    }

    /// <returns>Null if no server in reach has the image's configuration.</returns>
    public Task<List<string>?> ReadAsync(string repository, byte[] manifest, CancellationToken token) =>
        ReadAsync(repository, Task.FromResult(manifest), token);

    static bool IsUnread(RegistryEntry? entry) => entry is ManifestEntry { Architectures: null };

    async Task<bool> BackfillAsync(ManifestEntry[] manifests, CancellationToken token)
    {
        List<(ManifestEntry, List<string>)> read = [];
        foreach (var manifest in manifests)
            if (await ReadAsync(manifest.Repository, replicas.ReadAsync(manifest, token), token) is { } found)
                read.Add((manifest, found));
        return await log.AddAsync(
            transaction =>
            {
                foreach (var (manifest, found) in read)
                    if (transaction.Index.Manifest(manifest.Repository, manifest.Digest) is { } current)
                        transaction.Put(current with { Architectures = found });
                return read.Count == manifests.Length;
            },
            token
        );
    }

    async Task<List<string>?> ReadAsync(string repository, Task<byte[]> manifest, CancellationToken token)
    {
        try
        {
            var document = ImageJson.Read(await manifest, ImageJson.Default.ManifestDocument, "the manifest");
            if (document.Manifests is { } entries)
                return Listed(entries.Select(entry => entry.Platform));
            if (
                !ContentDigest.TryParse(document.Config?.Digest, out var digest)
                || new RegistryIndex(store.Current).Blob(repository, digest) is not { } blob
                || blob.Size > new ImageLimits().ConfigBytes
            )
                return [];
            var config = ImageJson.Read(
                await replicas.ReadAsync(blob, token),
                ImageJson.Default.ConfigDocument,
                "the configuration"
            );
            // Nodes run a lone 32-bit image, but choose none from an index.
            return Listed([new(config.Architecture, config.Os)]) switch
            {
                ["386"] => ["386", "amd64"],
                ["arm"] => ["arm", "arm64"],
                var others => others,
            };
        }
        catch (ImageException)
        {
            return []; // an artifact's configuration may be anything
        }
        catch (Exception failure) when (failure is RegistryException or IOException)
        {
            Unknown(repository, failure.Message);
            return null;
        }
    }

    static List<string> Listed(IEnumerable<Platform?> platforms) =>
        [
            .. platforms
                .Where(platform => platform is { Os: null or "" or HostPlatform.Os })
                .Select(platform => Architectures.OfPlatform($"linux/{platform?.Architecture}"))
                .OfType<string>()
                .Distinct()
                .Take(MaxArchitectures),
        ];

    [LoggerMessage(
        EventIds.ImagePlatformUnknown,
        LogLevel.Warning,
        "The architecture of an image in {Repository} is unknown, so its pods may go to any node: {Reason}"
    )]
    partial void Unknown(string repository, string reason);
}
