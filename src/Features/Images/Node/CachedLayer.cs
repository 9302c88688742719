using System.Globalization;
using Orchestrator.NodeAgent.Builds.Files;
using Orchestrator.NodeAgent.Images;
using Orchestrator.Oci;

namespace Orchestrator.NodeAgent.Builds;

/// <summary>The result of one step in the build cache. It never changes, and its id is never used again.</summary>
sealed record CachedLayer(string Directory)
{
    public string Id => Path.GetFileName(Directory);

    /// <summary>What the step changed, as an overlay's upper directory.</summary>
    public string Files => Path.Combine(Directory, "fs");

    public string BlobFile => Path.Combine(Directory, "blob");

    /// <summary>An empty file, whose time is when the step ran.</summary>
    public string CreatedFile => Path.Combine(Directory, "created");

    public DateTime Created => File.GetLastWriteTimeUtc(CreatedFile);

    public bool IsEmpty => !System.IO.Directory.EnumerateFileSystemEntries(Files).Any();

    /// <summary>Of <see cref="Files"/>. A layer without one is not reused.</summary>
    public string ChecksumFile => Path.Combine(Directory, "checksum");

    string DigestsFile => Path.Combine(Directory, "digests");

    /// <summary>Null until it is exported. Layers of stages that only prepare files never are.</summary>
    public LayerBlob? FindBlob() =>
        File.Exists(DigestsFile)
        && File.ReadAllLines(DigestsFile) is [var first, var size, var last]
        && Digest.TryParse(first, out var digest)
        && Digest.TryParse(last, out var diffId)
        && new FileInfo(BlobFile) is { Exists: true } blob
        && size == blob.Length.ToString(CultureInfo.InvariantCulture)
            ? new LayerBlob(digest, blob.Length, diffId)
            : null;

    public void WriteChecksum(CancellationToken cancel) => File.WriteAllText(ChecksumFile, Checksum(cancel));

    public bool IsIntact(CancellationToken cancel)
    {
        try
        {
            return File.ReadAllText(ChecksumFile) == Checksum(cancel);
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>
    /// Archives, compresses and hashes it in one pass. Two builds that do so at once write the same bytes.
    /// </summary>
    public LayerBlob Export(Workspace workspace, ImageLimits limits, CancellationToken cancel)
    {
        var (blobFile, digestsFile) = (workspace.NewPath(), workspace.NewPath());
        LayerBlob blob;
        using (LayerOutput output = new(blobFile, limits))
        {
            new LayerTar(output, limits, cancel).WriteAll(new DiskTree(Files));
            blob = output.Finish();
        }

        File.WriteAllLines(digestsFile, [$"{blob.Digest}", $"{blob.SizeBytes}", $"{blob.DiffId}"]);
        File.Move(blobFile, BlobFile, overwrite: true);
        File.Move(digestsFile, DigestsFile, overwrite: true);
        return blob;
    }

    string Checksum(CancellationToken cancel) => $"{LayerChecksum.OfTree(Files, cancel):x32}";
}
