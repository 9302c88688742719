using System.Globalization;
using Orchestrator.NodeAgent.Builds.Files;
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

    string DigestsFile => Path.Combine(Directory, "digests");

    /// <summary>Null until it is exported. Layers of stages that only prepare files never are.</summary>
    public LayerBlob? FindBlob() =>
        File.Exists(DigestsFile) && File.ReadAllLines(DigestsFile) is [var digest, var size, var diffId]
            ? new LayerBlob(Digest.Parse(digest), long.Parse(size, CultureInfo.InvariantCulture), Digest.Parse(diffId))
            : null;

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
}
