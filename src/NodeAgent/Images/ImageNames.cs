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
sealed class ImageNames(string root)
{
    const int FileBytes = 64 * 1024;

    readonly string _names = PrivateDirectory.Make(Path.Combine(root, "names"));
    readonly Lock _writing = new();

    public NamedImage? Find(ImageName name) => File.Exists(PathOf(name)) ? Load(PathOf(name)) : null;

    public void Set(ImageName name, Digest manifest, bool imported = false, bool fromCluster = false)
    {
        NamedImage image = new(name.ToString(), manifest.ToString(), imported, fromCluster);
        var content = JsonSerializer.SerializeToUtf8Bytes(image, ImageJson.Default.NamedImage);
        lock (_writing)
        {
            if (!File.Exists(PathOf(name)) || !File.ReadAllBytes(PathOf(name)).SequenceEqual(content))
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
        [.. Directory.EnumerateFiles(_names, "*.json").Select(Load).OrderBy(image => image.Name, StringComparer.Ordinal)];

    string PathOf(ImageName name) => Path.Combine(_names, Digest.Of(Encoding.UTF8.GetBytes(name.ToString())).Hex + ".json");

    static NamedImage Load(string path)
    {
        var content = File.ReadAllBytes(path);
        if (content.Length > FileBytes)
            throw new InvalidDataException($"{path} is larger than {FileBytes} bytes");
        return ImageJson.Read(content, ImageJson.Default.NamedImage, path);
    }
}
