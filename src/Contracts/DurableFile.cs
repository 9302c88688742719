namespace Orchestrator.Contracts;

/// <summary>
/// Writes that survive a power cut once they return. All but <see cref="WriteAt"/> are atomic: flush a temporary file,
/// rename it, flush the directory. All throw <see cref="IOException"/> if the disk fails or is full.
/// </summary>
public static class DurableFile
{
    public const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>For a file with one writer at a time. The next write removes a temporary file that a crash left.</summary>
    public static void Replace(string path, ReadOnlySpan<byte> content, UnixFileMode? mode = null) =>
        Write($"{path}.new", path, content, mode, overwrite: true);

    /// <summary>For a file that several processes may write at once. Only its owner can read it.</summary>
    public static void ReplaceConcurrently(string path, ReadOnlySpan<byte> content, bool overwrite = true) =>
        Write($"{path}.{Guid.NewGuid():N}.new", path, content, OwnerOnly, overwrite);

    /// <summary>Gives a file that the caller has written and closed its final name.</summary>
    public static void Commit(string temporary, string path, bool overwrite = true)
    {
        Flush(temporary);
        Rename(temporary, path, overwrite);
    }

    /// <summary>Renames a file or directory whose content is flushed already. A directory replaces nothing.</summary>
    /// <param name="onRenamed">Runs before the new name is flushed.</param>
    public static void Rename(string from, string to, bool overwrite = true, Action? onRenamed = null)
    {
        if (Directory.Exists(from))
            Directory.Move(from, to);
        else
            File.Move(from, to, overwrite);
        onRenamed?.Invoke();
        DirectoryFlush.Flush(Path.GetDirectoryName(Path.GetFullPath(to)) ?? "/");
    }

    /// <summary>Creates a directory for its owner alone. Unless its name is flushed, a power cut may lose all its files.</summary>
    public static string CreatePrivateDirectory(string path)
    {
        var directory = new DirectoryInfo(path);
        var existing = directory;
        List<string> changed = [];
        for (; existing is { Exists: false, Parent: { } parent }; existing = parent)
            changed.Add(parent.FullName);
        FileModes.CreateDirectory(path, OwnerOnly | UnixFileMode.UserExecute);
        changed.ForEach(DirectoryFlush.Flush);
        return directory.FullName;
    }

    /// <summary>Writes in place, into a file that others may have open.</summary>
    public static void WriteAt(string path, ReadOnlySpan<byte> bytes, long at)
    {
        using var file = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite);
        RandomAccess.Write(file, bytes, at);
        RandomAccess.FlushToDisk(file);
    }

    public static void Flush(string path)
    {
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        RandomAccess.FlushToDisk(file);
    }

    static void Write(string temporary, string path, ReadOnlySpan<byte> content, UnixFileMode? mode, bool overwrite)
    {
        File.Delete(temporary); // a leftover may have a wider mode, or other links
        try
        {
            using (var file = FileModes.CreateNew(temporary, mode))
            {
                file.Write(content);
                file.Flush(flushToDisk: true);
            }

            Rename(temporary, path, overwrite);
        }
        catch
        {
            File.Delete(temporary);
            throw;
        }
    }
}
