using System.Globalization;
using System.IO.Compression;
using System.Security.Cryptography;
using Orchestrator.NodeAgent.Builds.Files;
using Orchestrator.Oci;

namespace Orchestrator.NodeAgent.Builds;

/// <summary>A layer as an image refers to it.</summary>
sealed record LayerBlob(Digest Digest, long SizeBytes, Digest DiffId);

/// <summary>The result of one step in the build cache. It never changes, and its id is never used again.</summary>
sealed record CachedLayer(string Directory)
{
    /// <summary>Level 1 of zlib-ng compresses poorly, and the usual 6 takes three times as long.</summary>
    static readonly ZLibCompressionOptions Compression = new() { CompressionLevel = 2 };

    public string Id => Path.GetFileName(Directory);

    /// <summary>What the step changed, as an overlay's upper directory.</summary>
    public string Files => Path.Combine(Directory, "fs");

    public string BlobFile => Path.Combine(Directory, "blob");

    /// <summary>An empty file, whose time is when the step ran.</summary>
    public string CreatedFile => Path.Combine(Directory, "created");

    public DateTime Created => File.GetLastWriteTimeUtc(CreatedFile);

    public bool IsEmpty => !System.IO.Directory.EnumerateFileSystemEntries(Files).Any();

    string DigestsFile => Path.Combine(Directory, "digests");

    /// <summary>Null until it is exported. Layers of stages that only prepare files never are.</summary>
    public LayerBlob? FindBlob() =>
        File.Exists(DigestsFile) && File.ReadAllLines(DigestsFile) is [var digest, var size, var diffId]
            ? new LayerBlob(Digest.Parse(digest), long.Parse(size, CultureInfo.InvariantCulture), Digest.Parse(diffId))
            : null;

    /// <summary>Archives, compresses and hashes it in one pass. Two builds that do so at once write the same bytes.</summary>
    public LayerBlob Export(Workspace workspace, CancellationToken cancel)
    {
        var (blobFile, digestsFile) = (workspace.NewPath(), workspace.NewPath());
        using var tarHash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        using var blobHash = SHA256.Create();
        using (CryptoStream hashed = new(File.Create(blobFile, 128 << 10), blobHash, CryptoStreamMode.Write))
        using (GZipStream gzip = new(hashed, Compression))
        {
            LayerTar tar = new(
                bytes =>
                {
                    tarHash.AppendData(bytes);
                    gzip.Write(bytes);
                },
                cancel
            );
            tar.WriteAll(new DiskTree(Files));
        }

        LayerBlob blob = new(
            Digest.FromHash(blobHash.Hash),
            new FileInfo(blobFile).Length,
            Digest.FromHash(tarHash.GetHashAndReset())
        );
        File.WriteAllLines(digestsFile, [$"{blob.Digest}", $"{blob.SizeBytes}", $"{blob.DiffId}"]);
        File.Move(blobFile, BlobFile, overwrite: true);
        File.Move(digestsFile, DigestsFile, overwrite: true);
        return blob;
    }
}
