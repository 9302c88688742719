namespace Orchestrator.Oci.Archives;

/// <summary>
/// The files of an image archive by their name in it, whether it is a directory or a tar. A tar's files are read in
/// place, so that no name of the archive ever reaches the file system.
/// </summary>
public sealed class ImportSource : IDisposable
{
    const int CopyBytes = 128 * 1024;
    // An archive with more files than this is no image: 128 layers need a few hundred.
    const int MaxImageFiles = 10_000;
    const int LinkDepth = 8;

    readonly Dictionary<string, (string Path, long Offset, long Length)> _files = [];
    readonly Dictionary<string, string> _links = [];
    readonly int _maxFiles;
    string? _decompressed;

    ImportSource(int maxFiles) => _maxFiles = maxFiles;

    /// <summary>Of all its files.</summary>
    public long TotalBytes => _files.Values.Sum(file => file.Length);

    /// <param name="requireRoom">Is asked before bytes are written beside a compressed archive, and may throw.</param>
    public static ImportSource Open(
        string path, ImageLimits limits, Action<long>? requireRoom = null, int maxFiles = MaxImageFiles)
    {
        ImportSource source = new(maxFiles);
        try
        {
            if (Directory.Exists(path))
                source.AddDirectory(path);
            else if (File.Exists(path))
                source.AddTar(source.Decompress(path, limits, requireRoom));
            else
                throw new ImageException(ImageFault.NotFound, $"{path} does not exist");
            return source;
        }
        catch (Exception failure)
        {
            source.Dispose();
            if (failure is ImageException { Fault: ImageFault.Invalid })
                throw new ImageException(ImageFault.Invalid, $"the file is not an intact tar archive: {failure.Message}");
            throw;
        }
    }

    public bool Has(string name) => Find(name) is not null;

    public Stream OpenRead(string name) => Find(name) is var (path, offset, length)
        ? new FileSlice(path, offset, length)
        : throw new ImageException(ImageFault.Invalid, $"the archive has no {name}");

    public byte[] Read(string name, int limitBytes)
    {
        using var file = OpenRead(name);
        if (file.Length > limitBytes)
            throw new ImageException(ImageFault.Invalid, $"{name} is larger than {limitBytes} bytes");
        var content = new byte[file.Length];
        file.ReadExactly(content);
        return content;
    }

    (string Path, long Offset, long Length)? Find(string name)
    {
        // docker save once wrote equal layers as symbolic links to the first.
        for (var depth = 0; depth < LinkDepth; depth++)
        {
            if (_files.TryGetValue(name, out var file))
                return file;
            if (!_links.TryGetValue(name, out var target))
                return null;
            name = Path.GetFullPath(Path.Combine("/", Path.GetDirectoryName(name) ?? "", target))[1..];
        }

        return null;
    }

    void AddDirectory(string path)
    {
        EnumerationOptions walk = new() { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint, MaxRecursionDepth = 4 };
        foreach (var file in Directory.EnumerateFiles(path, "*", walk))
            Add(Path.GetRelativePath(path, file), (file, 0, new FileInfo(file).Length));
    }

    string Decompress(string path, ImageLimits limits, Action<long>? requireRoom)
    {
        using FileStream archive = new(path, FileMode.Open, FileAccess.Read, FileShare.Read, CopyBytes);
        using var unpacked = UnpackStream.Open(archive, limits);
        if (!unpacked.IsCompressed)
            return path;
        using FileStream tar = new(_decompressed = $"{path}.{Guid.NewGuid():N}", FileMode.CreateNew);
        var buffer = new byte[CopyBytes * 8];
        for (int read; (read = unpacked.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false)) > 0;)
        {
            requireRoom?.Invoke(read);
            tar.Write(buffer, 0, read);
        }

        return _decompressed;
    }

    void AddTar(string path)
    {
        using FileStream archive = new(path, FileMode.Open, FileAccess.Read, FileShare.Read, CopyBytes);
        TarStream tar = new(archive);
        for (var entries = 1; tar.Next() is { } entry; entries++)
        {
            if (entries > 2 * _maxFiles)
                throw new ImageException(ImageFault.Invalid, $"the archive has more than {2 * _maxFiles} entries");
            var name = entry.Path.StartsWith("./", StringComparison.Ordinal) ? entry.Path[2..] : entry.Path;
            if (entry.Kind == TarKind.File)
            {
                Add(name, (path, archive.Position, entry.SizeBytes));
            }
            else if (entry.Kind == TarKind.SymbolicLink)
            {
                _links[name] = entry.LinkTarget;
            }
            else if (entry.Kind == TarKind.HardLink)
            {
                _links[name] = "/" + entry.LinkTarget.TrimStart('/');
            }
        }
    }

    void Add(string name, (string, long, long) file)
    {
        if (_files.Count >= _maxFiles)
            throw new ImageException(ImageFault.Invalid, $"the archive has more than {_maxFiles} files");
        _files[name] = file;
    }

    public void Dispose()
    {
        if (_decompressed is not null)
            File.Delete(_decompressed);
    }
}
