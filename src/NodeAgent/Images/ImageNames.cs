using System.Text;
using System.Text.Json;
using Orchestrator.Contracts;
using Orchestrator.NodeAgent.Syscalls;
using Orchestrator.Oci;

namespace Orchestrator.NodeAgent.Images;

/// <summary>
/// Which manifest each image name stands for on this node: one small file a name, written whole.
/// A name is set only once everything below its manifest is in the blob store.
/// </summary>
sealed class ImageNames(string root, Action<string>? onDamaged = null)
{
    const int FileBytes = 64 * 1024;

    readonly string _names = PrivateDirectory.Make(Path.Combine(root, "names"));
    readonly Lock _writing = new();

    public NamedImage? Find(ImageName name) => File.Exists(PathOf(name)) ? Load(PathOf(name)) : null;

    public void Set(ImageName name, Digest manifest, bool imported = false, bool fromCluster = false, string? logins = null)
    {
        NamedImage image = new(name.ToString(), manifest.ToString(), imported, fromCluster) { Logins = logins };
        var content = JsonSerializer.SerializeToUtf8Bytes(image, ImageJson.Default.NamedImage);
        lock (_writing)
        {
            var known = Find(name);
            if (known is null && File.Exists(PathOf(name)))
                onDamaged?.Invoke($"the index file of {name}");
            if (known != image)
                DurableFile.Replace(PathOf(name), content);
        }
    }

    /// <summary>Notes that the image is used now: its file's time says when that was last, over restarts too.</summary>
    public void Touch(ImageName name, DateTimeOffset now)
    {
        if (File.Exists(PathOf(name))) File.SetLastWriteTimeUtc(PathOf(name), now.UtcDateTime);
    }

    public DateTimeOffset LastUsed(ImageName name) => File.GetLastWriteTimeUtc(PathOf(name));

    public void Remove(ImageName name)
    {
        File.Delete(PathOf(name));
        DirectoryFlush.Flush(_names);
    }

    public IReadOnlyList<NamedImage> All() =>
        [.. Directory.EnumerateFiles(_names, "*.json").Select(Load).OfType<NamedImage>().OrderBy(image => image.Name, StringComparer.Ordinal)];

    /// <returns>How many files were damaged.</returns>
    public int RemoveDamaged()
    {
        lock (_writing)
        {
            var damaged = Directory.GetFiles(_names, "*.json").Where(path => Load(path) is null).ToList();
            damaged.ForEach(File.Delete);
            return damaged.Count;
        }
    }

    string PathOf(ImageName name) => Path.Combine(_names, Digest.Of(Encoding.UTF8.GetBytes(name.ToString())).Hex + ".json");

    // Null for a damaged file, so that the name is resolved again.
    NamedImage? Load(string path)
    {
        try
        {
            if (new FileInfo(path).Length > FileBytes)
                return null;
            var image = ImageJson.Read(File.ReadAllBytes(path), ImageJson.Default.NamedImage, path);
            return Digest.TryParse(image.ManifestDigest, out _) && PathOf(ImageName.Parse(image.Name ?? "")) == path ? image : null;
        }
        catch (Exception damaged) when (damaged is ImageException or FileNotFoundException)
        {
            return null;
        }
    }
}
